/** A template for a storage plugin. */
module com.example.storage {
    requires io.quorate.spi.storage;
    requires io.quorate.spi.toolkit;

    provides io.quorate.spi.storage.StorageProvider with
            com.example.storage.HeapStorage;
}
