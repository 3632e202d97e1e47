import org.jspecify.annotations.NullMarked;

/**
 * The default storage backend, a segmented write-ahead log and an LSM tree with checksums, and the
 * backup and witness stores for directories.
 */
@NullMarked
module io.quorate.backend.file {
    requires static transitive org.jspecify;
    requires io.quorate.spi.storage;
    requires io.quorate.spi.toolkit;
    requires io.quorate.spi.extension;

    provides io.quorate.spi.storage.StorageProvider with
            io.quorate.backend.file.FileStorageProvider;
    provides io.quorate.spi.backup.BackupStoreProvider with
            io.quorate.backend.backupfile.FileBackupStoreProvider;
    provides io.quorate.spi.witness.WitnessStoreProvider with
            io.quorate.backend.witnessfile.FileWitnessStoreProvider;
}
