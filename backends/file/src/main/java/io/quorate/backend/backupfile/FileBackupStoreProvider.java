package io.quorate.backend.backupfile;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.plugin.Settings;

import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;

/** The backup store for {@code file:///DIR}. Its only setting is {@code min-free-bytes}. */
public final class FileBackupStoreProvider implements BackupStoreProvider {
    @Override
    public String name() {
        return "file";
    }

    @Override
    public String description() {
        return "keeps backups in a local or network directory";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        minFreeBytes(settings);
    }

    @Override
    public BackupStore open(URI url, Settings settings) {
        long minFreeBytes = minFreeBytes(settings);
        if (url.getRawAuthority() != null) {
            throw new IllegalArgumentException(
                    "the backup URL %s has a host or a relative path; write file:// followed by an absolute path, such as file:///var/backups/etcd"
                            .formatted(url));
        }
        // Unlike Path.of, File accepts the slash before a drive letter.
        Path root = new File(url.getPath()).toPath();
        return new FileBackupStore(root, minFreeBytes, InstantSource.system());
    }

    private static long minFreeBytes(Settings settings) {
        long bytes = settings.getByteSize("min-free-bytes", 1L << 30, 0, 1L << 50);
        settings.rejectUnknown();
        return bytes;
    }
}
