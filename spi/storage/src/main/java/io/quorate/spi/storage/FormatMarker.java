package io.quorate.spi.storage;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The {@code STAMP} file in a data directory, which records the plugin that wrote the directory,
 * the part that it holds and the format version. It lets a plugin reject incompatible data with a
 * precise error instead of reporting corruption.
 *
 * <p>The file has four lines of text: {@code plugin=file}, {@code part=log}, {@code format=1} and
 * {@code crc=...}, the CRC32C of the preceding lines.
 *
 * @param plugin the name of the plugin
 * @param part the part of the storage that the directory holds
 * @param format the version of the plugin's on-disk format, starting at 1
 */
public record FormatMarker(String plugin, StorageProvider.Part part, int format) {
    private static final String FILE_NAME = "STAMP";
    private static final int MAX_BYTES = 4096;

    /**
     * Verifies that the directory's marker is compatible with this one. If the directory has no
     * marker, writes this one and syncs it. The caller must hold the directory lock and must not be
     * interrupted. An older marker stays as it is until {@link #raise} is called.
     *
     * @return the format version of the directory, which is at most {@link #format()}
     * @throws StorageException.IncompatibleFormatException if the directory belongs to another
     *     plugin, holds the other part, or has a newer format
     * @throws StorageException.CorruptionException if the marker is corrupt
     * @throws StorageException.NoSpaceException if the disk is full
     */
    public int verifyOrCreate(FileIo io, Path directory) {
        Path path = directory.resolve(FILE_NAME);
        try {
            if (!io.exists(path)) {
                SmallFiles.write(io, directory, FILE_NAME, serialize());
                return format;
            }
            FormatMarker storedMarker = read(io, path);
            requireCompatible(storedMarker, directory);
            return storedMarker.format;
        } catch (FileIo.DiskFullException e) {
            throw new StorageException.NoSpaceException(
                    "cannot write " + path + ": the disk or its quota is full; free space", e);
        } catch (IOException e) {
            throw new StorageException.FatalException("cannot read or write " + path, e);
        }
    }

    /**
     * Raises the directory's format to this one, so that earlier releases of the plugin refuse it.
     * Call this before the first write that they cannot read. The change is atomic, and durable on
     * return. The caller must hold the directory lock and must not be interrupted.
     *
     * <p>This is otherwise the same as {@link #verifyOrCreate}, and throws the same exceptions.
     */
    public void raise(FileIo io, Path directory) {
        int storedFormat = verifyOrCreate(io, directory);
        try {
            if (storedFormat < format) {
                SmallFiles.write(io, directory, FILE_NAME, serialize());
            } else {
                // A killed process may have left its marker in the page cache only.
                io.syncDirectory(directory);
            }
        } catch (IOException e) {
            throw StorageException.of("cannot write " + directory.resolve(FILE_NAME), e);
        }
    }

    /**
     * Reads the marker of a directory without modifying anything.
     *
     * @return the marker, or empty if the directory has none
     * @throws StorageException.CorruptionException if the marker is corrupt
     * @throws IOException if the marker cannot be read
     */
    public static Optional<FormatMarker> find(FileIo io, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        return io.exists(path) ? Optional.of(read(io, path)) : Optional.empty();
    }

    /** Throws if this marker's plugin cannot open a directory with the stored marker. */
    void requireCompatible(FormatMarker storedMarker, Path directory) {
        String origin =
                directory
                        + " was written by \""
                        + storedMarker.plugin
                        + "\" format "
                        + storedMarker.format;
        if (!storedMarker.plugin.equals(plugin)) {
            throw new StorageException.IncompatibleFormatException(
                    origin
                            + "; this server uses \""
                            + plugin
                            + "\". Select the plugin that wrote it.");
        }
        if (storedMarker.part != part) {
            throw new StorageException.IncompatibleFormatException(
                    directory
                            + " holds a "
                            + describe(storedMarker.part)
                            + ", not a "
                            + describe(part)
                            + "; check the data directories in the configuration.");
        }
        if (storedMarker.format > format) {
            throw new StorageException.IncompatibleFormatException(
                    origin
                            + "; this server supports formats up to "
                            + format
                            + ". Start the release that wrote it, or a later one.");
        }
    }

    private static FormatMarker read(FileIo io, Path path) throws IOException {
        String text = SmallFiles.read(io, path, MAX_BYTES);
        FormatMarker marker = parse(text);
        if (marker == null || marker.format < 1 || !marker.serialize().equals(text)) {
            throw new StorageException.CorruptionException(
                    path + " is corrupt; restore the member from its peers or from a backup", null);
        }
        return marker;
    }

    /**
     * Parses leniently and returns null on failure. The caller validates the result by comparing
     * its {@link #serialize()} with the input.
     */
    private static @Nullable FormatMarker parse(String text) {
        String[] lines = text.split("\n", -1);
        if (lines.length != 5 || !lines[0].startsWith("plugin=")) return null;
        try {
            return new FormatMarker(
                    lines[0].substring("plugin=".length()),
                    lines[1].equals("part=log")
                            ? StorageProvider.Part.LOG
                            : StorageProvider.Part.STATE,
                    Integer.parseInt(lines[2].replaceFirst("^format=", "")));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private String serialize() {
        return SmallFiles.withChecksum(
                "plugin=" + plugin + "\npart=" + partName(part) + "\nformat=" + format + "\n");
    }

    private static String describe(StorageProvider.Part part) {
        return switch (part) {
            case LOG -> "Raft log";
            case STATE -> "state store";
        };
    }

    private static String partName(StorageProvider.Part part) {
        return switch (part) {
            case LOG -> "log";
            case STATE -> "state";
        };
    }
}
