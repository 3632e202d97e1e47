name: acme-store
product: Acme Store
version: 1.0.0
support: Acme <support@acme.example>
license-texts: [NOTICE-rocksdb.txt]
without: [backends/xodus, distribution/packager]
plugins: [target/plugin/rocks]
defaults:
  storage-log: rocks
  storage-state: rocks
  storage-native-memory: 50
  storage-setting: [rocks.state.memtable-bytes=16MiB]
