/** A storage plugin on RocksDB. */
module com.example.rocks {
    requires io.quorate.spi.storage;
    requires io.quorate.spi.toolkit;
    requires rocksdbjni;

    provides io.quorate.spi.storage.StorageProvider with
            com.example.rocks.RocksStorageProvider;
}
