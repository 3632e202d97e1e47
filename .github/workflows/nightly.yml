# The third test tier (docs/CONTRIBUTING.md). Each part is a job, because a hosted job is canceled after six hours.
name: Nightly

on:
  schedule:
    - cron: 17 1 * * *
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly-${{ github.ref }}

jobs:
  tier-3:
    strategy:
      fail-fast: false
      matrix:
        part: [tests, simulator, bugs, models, versions, jdks, windows, crypto, upstream, hosts, witness-file, witness-s3, soak, fuzz]
    runs-on: ubuntu-24.04
    # As in test.yml.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # UpgradeIT builds the previous release, which a private repository would not serve without credentials.
          fetch-depth: ${{ matrix.part == 'tests' && '0' || '1' }}
      - uses: ./.github/actions/debian
      - run: .ci/nightly ${{ matrix.part }}
        # Leaves time to upload the reports.
        timeout-minutes: 340
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.part }}-reports
          path: |
            **/target/*-reports
            **/target/fuzz
            **/target/soak/*.txt
          retention-days: 14
