import org.jspecify.annotations.NullMarked;

/** A backup store in a local or network directory. */
@NullMarked
module io.quorate.backend.backupfile {
    requires static transitive org.jspecify;
    requires io.quorate.spi.backup;

    provides io.quorate.spi.backup.BackupStoreProvider with
            io.quorate.backend.backupfile.FileBackupStoreProvider;
}
