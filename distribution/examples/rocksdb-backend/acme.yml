name: acme-store
product: Acme Store
version: 1.0.0
support: Acme <support@acme.example>
license-texts: [NOTICE-rocksdb.txt]
without: [backends/xodus, distribution/packager]
plugins: [target/plugin/rocks]
defaults:
  storage-state: rocks
  storage-setting: [rocks.state.cache-bytes=256MiB]
