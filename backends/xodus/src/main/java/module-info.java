import org.jspecify.annotations.NullMarked;

/**
 * A Raft log and a state store on JetBrains Xodus, with page checksums and durability checkpoints.
 */
@NullMarked
module io.quorate.backend.xodus {
    requires static transitive org.jspecify;
    requires io.quorate.spi.storage;
    requires io.quorate.spi.toolkit;
    requires io.quorate.xodus;

    provides io.quorate.spi.storage.StorageProvider with
            io.quorate.backend.xodus.XodusStorageProvider;
}
