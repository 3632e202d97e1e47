package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** Prepares the directory of a {@link FileStateStore} at startup. */
final class LsmRecovery {
    /** The SSTable format. Format 2 stores large values in overflow blocks. */
    private static final int FORMAT_VERSION = 2;

    private static final String PLUGIN_NAME = "file";

    private LsmRecovery() {}

    /**
     * Verifies the format of a locked directory, deletes what a crash has left behind, and returns
     * the manifest. Initializes a new directory.
     */
    static Manifest recover(FileIo io, Path directory) throws IOException {
        // The format marker is written last, so if it exists, a missing manifest means corruption.
        boolean hasMarker = FormatMarker.find(io, directory).isPresent();
        if (hasMarker) checkFormat(io, directory);
        DirectoryLock.recover(io, directory);
        Manifest manifest = readOrCreateManifest(io, directory, hasMarker);
        if (!hasMarker) checkFormat(io, directory);
        deleteOrphanedTables(io, directory, manifest);
        return manifest;
    }

    private static void checkFormat(FileIo io, Path directory) {
        int foundFormatVersion =
                new FormatMarker(PLUGIN_NAME, StorageProvider.Part.STATE, FORMAT_VERSION)
                        .verifyOrCreate(io, directory);
        if (foundFormatVersion == FORMAT_VERSION) return;
        throw new StorageException.IncompatibleFormatException(
                directory
                        + " was written in format "
                        + foundFormatVersion
                        + " by a build before the first release; this server reads format "
                        + FORMAT_VERSION
                        + ". Save a snapshot with that build and restore it with this one.");
    }

    private static Manifest readOrCreateManifest(FileIo io, Path directory, boolean hasMarker)
            throws IOException {
        Path file = Manifest.path(directory);
        if (io.exists(file)) return Manifest.read(io, directory);
        if (hasMarker || io.list(directory).stream().anyMatch(path -> SsTable.parseId(path) != 0)) {
            throw new StorageException.CorruptionException(
                    file + " is missing; restore this member from its peers or from a backup",
                    null);
        }
        Manifest manifest = Manifest.empty();
        manifest.write(io, directory);
        return manifest;
    }

    /** Deletes SSTables that the manifest does not list, which a crash may have left behind. */
    private static void deleteOrphanedTables(FileIo io, Path directory, Manifest manifest)
            throws IOException {
        Set<Long> liveIds = new HashSet<>();
        for (Manifest.TableRef table : manifest.tables()) liveIds.add(table.id());
        for (Path path : io.list(directory)) {
            long id = SsTable.parseId(path);
            if (id != 0 && !liveIds.contains(id)) io.delete(path);
        }
    }
}
