package io.quorate.engine.server.storage;

import io.quorate.api.common.Platform;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Checks for free disk space before data is converted. */
public final class DiskSpace {
    private DiskSpace() {}

    /**
     * Checks that each file system can hold the data of all the directories on it.
     *
     * @param operation what needs the space, such as {@code "the takeover"}
     * @param bytesByDirectory the bytes to be written to each existing directory
     * @throws StorageException.NoSpaceException if a file system has too little space
     */
    public static void require(String operation, Map<Path, Long> bytesByDirectory)
            throws IOException {
        Map<Object, Long> bytesByDevice = new HashMap<>();
        for (var entry : bytesByDirectory.entrySet()) {
            bytesByDevice.merge(Platform.device(entry.getKey()), entry.getValue(), Long::sum);
        }
        for (Path directory : bytesByDirectory.keySet()) {
            long required = bytesByDevice.getOrDefault(Platform.device(directory), 0L);
            long available = directory.toFile().getUsableSpace();
            if (available >= required) continue;
            throw new StorageException.NoSpaceException(
                    ("%s needs %d MiB on the file system of %s, but only %d MiB are available; free"
                                    + " space and try again. The data is unchanged")
                            .formatted(
                                    operation,
                                    Math.ceilDiv(required, 1 << 20),
                                    directory,
                                    available >> 20),
                    null);
        }
    }

    /** Returns the size of the files in a directory tree, which may change meanwhile. */
    public static long sizeOf(Path path) {
        if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) return path.toFile().length();
        return DataDirectory.listNames(path).stream()
                .mapToLong(name -> sizeOf(path.resolve(name)))
                .sum();
    }
}
