name: Set up Debian
description: >-
  Adds Maven, JDK 17, JDK 25 and micromamba to a golang:*-bookworm container. The scripts in .ci install the other tools.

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
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: Install Maven and JDK 17
      shell: bash
      run: |
        apt-get -qq update
        apt-get -qq install -y --no-install-recommends maven openjdk-17-jdk-headless
        # Debian 12 has no JDK 25, and .ci/run hides JAVA_HOME from the README's commands.
        ln -s "$JAVA_HOME" /usr/lib/jvm/temurin-25
        # The checkout belongs to the runner's user, not to root.
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
        # The image forbids the download of a later Go toolchain, which Kubernetes' tests need.
        echo GOTOOLCHAIN=auto >>"$GITHUB_ENV"
