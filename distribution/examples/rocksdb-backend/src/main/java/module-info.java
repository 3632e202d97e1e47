/** A state store plugin on RocksDB. */
module com.example.rocks {
    requires io.quorate.spi.storage;
    requires rocksdbjni;

    provides io.quorate.spi.storage.StorageProvider with
            com.example.rocks.RocksStorageProvider;
}
