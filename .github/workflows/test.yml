# The first two test tiers (docs/CONTRIBUTING.md), and the documentation site.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # .ci/run repeats this on x86-64 only. This job reports sooner, and runs without root on both architectures.
  tier-1:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: .build/mvn -B verify

  # The README's two commands. No real Mac has run this job yet (docs/reference/versions.md).
  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: distribution/start --version
      - run: .build/mvn -B verify

  # The tests that ".ci/nightly windows" runs under Wine. No real Windows machine has run this job yet.
  windows:
    runs-on: windows-2025
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: .ci/windows-tests mvn
        shell: bash

  tier-2:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests need Debian 12's packages, such as etcd 3.4 and Chromium. Without --privileged, those that mount file
    # systems or create namespaces are skipped. Without --init, killed processes remain as zombies.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/debian
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/quorate
            /root/.m2/repository
          key: tier-2-${{ hashFiles('pom.xml', '.ci/install-tools', 'distribution/testing/e2e/src/test/sh/real-etcd.sh') }}
      - run: .ci/run
      - run: .ci/site target/site
      - uses: actions/upload-artifact@v6
        with:
          name: site
          path: target/site
          if-no-files-found: error
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: tier-2-reports
          path: '**/target/*-reports'
          retention-days: 14
