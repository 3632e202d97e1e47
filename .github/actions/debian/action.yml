name: Set up Debian
description: >-
  Adds Maven, JDK 17, JDK 25, Node.js, Python and micromamba to a golang:*-bookworm container. The scripts in .ci install the other tools.

runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
        # The runner's cached JDK can be older than .ci/release accepts.
        check-latest: true
        overwrite-settings: false
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: actions/setup-python@v6
      with:
        python-version: '3.15'
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: Install JDK 17
      shell: bash
      run: |
        apt-get -qq update
        apt-get -qq install -y --no-install-recommends openjdk-17-jdk-headless
        # Debian 12 has no JDK 25, and .ci/run hides JAVA_HOME from the README's commands.
        ln -s "$JAVA_HOME" /usr/lib/jvm/temurin-25
        # The checkout belongs to the runner's user, not to root.
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
        # The image forbids the download of a later Go toolchain, which Kubernetes' tests need.
        echo GOTOOLCHAIN=auto >>"$GITHUB_ENV"
