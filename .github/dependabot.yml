# The reference programs of the tests, such as etcd and its Go client, are pinned on purpose and updated by hand.
version: 2

updates:
  - package-ecosystem: maven
    directories:
      - /
      - /distribution/examples/plugin-templates
      - /distribution/examples/postgres-witness
      - /distribution/examples/rocksdb-backend
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    ignore:
      - dependency-name: io.quorate:*
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    commit-message:
      prefix: build

  - package-ecosystem: github-actions
    directories:
      - /
      - /.github/actions/debian
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ['*']
    commit-message:
      prefix: ci
