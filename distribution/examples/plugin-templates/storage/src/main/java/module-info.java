/** A template for a storage plugin. */
module com.example.storage {
    requires io.quorate.spi.storage;

    provides io.quorate.spi.storage.StorageProvider with
            com.example.storage.HeapStorage;
}
