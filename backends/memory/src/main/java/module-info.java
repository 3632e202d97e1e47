import org.jspecify.annotations.NullMarked;

/** An in-memory storage backend for tests and ephemeral servers. */
@NullMarked
module io.quorate.backend.memory {
    requires static transitive org.jspecify;
    requires io.quorate.spi.storage;
    requires io.quorate.spi.toolkit;

    provides io.quorate.spi.storage.StorageProvider with
            io.quorate.backend.memory.MemoryStorageProvider;
}
