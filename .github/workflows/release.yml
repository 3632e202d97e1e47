# Tests a tag, and builds its signed release as a workflow artifact. Publishes nothing. See docs/releasing.md.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  # Also builds the documentation site.
  test:
    uses: ./.github/workflows/test.yml

  # Restores no cache, so that nothing from another run is signed.
  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/debian
      - run: .ci/install-tools release
      - run: .ci/release "${GITHUB_REF_NAME#v}" target/release
        env:
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: target/release
          if-no-files-found: error
