import org.jspecify.annotations.NullMarked;

/** An in-memory storage backend for tests and ephemeral servers. */
@NullMarked
module io.quorate.backend.memory {
    requires static transitive org.jspecify;
    requires io.quorate.spi.storage;

    provides io.quorate.spi.storage.StorageProvider with
            io.quorate.backend.memory.MemoryStorageProvider;
}
