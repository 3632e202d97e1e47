import org.jspecify.annotations.NullMarked;

/**
 * The default storage backend: a segmented write-ahead log and an LSM tree, both with checksums.
 */
@NullMarked
module io.quorate.backend.file {
    requires static transitive org.jspecify;
    requires io.quorate.spi.storage;

    provides io.quorate.spi.storage.StorageProvider with
            io.quorate.backend.file.FileStorageProvider;
}
