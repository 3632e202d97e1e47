package io.quorate.engine.server.storage;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.LogFields;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Deletes the old files that a {@link MemberReplacement} has kept, if the member has a storage
 * decorator. Beside encrypted stores, they would reveal the data.
 */
public final class UndecoratedFiles {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** The files in the logs of etcd and of the built-in backends. */
    private static final Pattern LOG_FILE =
            Pattern.compile(
                    "[0-9a-f-]+\\.(wal|tmp)(\\.(broken|tmp))?|.+\\.(xd|mark)|STAMP|DECORATOR|LOCK|CURRENT");

    private UndecoratedFiles() {}

    /**
     * Deletes the files. Call this at each start, with the member's lock, once any conversion is
     * complete. A WAL directory may have held files of others, so unknown files from it are kept.
     *
     * @throws StorageException if a file cannot be deleted
     */
    public static void delete(ServerConfig config) {
        MemberLayout layout = MemberLayout.of(config);
        // Without stores, the old files may be the only copy of the data.
        if (!StorageName.of(config.storage(), Part.LOG).isDecorated() || layout.isEmpty()) return;
        List<Path> parents = new ArrayList<>(MemberReplacement.directories(layout));
        parents.add(layout.memberDir());
        for (Path parent : parents) {
            for (String name : DataDirectory.listNames(parent)) {
                if (!MemberReplacement.isBackup(name)) continue;
                deleteBackup(
                        parent.resolve(name),
                        parent.equals(MemberLayout.canonical(layout.walDir())));
            }
        }
    }

    private static void deleteBackup(Path backup, boolean isFromWalDir) {
        try {
            deleteTree(backup, isFromWalDir);
            DurableFiles.syncDirectory(backup.resolve("..").normalize());
        } catch (IOException e) {
            throw StorageException.of("cannot delete the old files in " + backup, e);
        }
        Object[] fields = {"old-files", backup.toString()};
        if (Files.exists(backup)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the storage decorator does not cover unknown files from the WAL directory; move or delete them",
                    LogFields.of(fields));
        } else {
            LOG.log(
                    System.Logger.Level.INFO,
                    "deleted the files from before a conversion",
                    LogFields.of(fields));
        }
    }

    private static void deleteTree(Path path, boolean isFromWalDir) throws IOException {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (String name : DataDirectory.listNames(path)) {
                deleteTree(path.resolve(name), isFromWalDir || name.equals("wal"));
            }
            if (DataDirectory.listNames(path).isEmpty()) Files.delete(path);
        } else if (!isFromWalDir
                || LOG_FILE.matcher(String.valueOf(path.getFileName())).matches()) {
            Files.delete(path);
        }
    }
}
