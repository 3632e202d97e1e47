package io.quorate.spi.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The small file in every data directory that says which plugin wrote it, what it holds and in
 * which format, so that another plugin refuses it by name instead of finding it corrupt.
 *
 * <p>It is text: {@code plugin=file}, {@code part=log}, {@code format=1}, {@code crc=...} on lines
 * of their own; the checksum is CRC32C over the lines before.
 *
 * @param plugin name of the plugin
 * @param part the half that the directory holds
 * @param format version of the plugin's format, from 1
 */
public record FormatMarker(String plugin, StorageProvider.Part part, int format) {
    private static final String FILE_NAME = "STAMP";
    private static final int MAX_BYTES = 4096;

    /**
     * Checks the stamp of a directory, or writes this one, durable on return, when there is none.
     * The caller holds the directory's lock and calls from a thread that is not interrupted.
     *
     * @return the format found, at most this stamp's
     * @throws StorageException.IncompatibleFormatException for the data of another plugin, the
     *     other half, or a later format
     * @throws StorageException.CorruptionException for a damaged stamp
     * @throws StorageException.NoSpaceException when it cannot be written
     */
    public int verifyOrCreate(FileIo io, Path directory) {
        Path path = directory.resolve(FILE_NAME);
        try {
            if (!io.exists(path)) {
                write(io, directory);
                return format;
            }
            FormatMarker found = read(io, path);
            requireCompatible(found, directory);
            return found.format;
        } catch (FileIo.DiskFullException e) {
            throw new StorageException.NoSpaceException(
                    "no space to write " + path + "; free some", e);
        } catch (IOException e) {
            throw new StorageException.FatalException("cannot read or write " + path, e);
        }
    }

    /**
     * The stamp of a directory, which stays as it is; empty where there is none.
     *
     * @throws StorageException.CorruptionException for a damaged stamp
     * @throws IOException when it cannot be read
     */
    public static Optional<FormatMarker> find(FileIo io, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        return io.exists(path) ? Optional.of(read(io, path)) : Optional.empty();
    }

    private void requireCompatible(FormatMarker found, Path directory) {
        String origin =
                directory + " was written by \"" + found.plugin + "\" format " + found.format;
        if (!found.plugin.equals(plugin)) {
            throw new StorageException.IncompatibleFormatException(
                    origin + "; this server uses \"" + plugin + "\". See etcdutl migrate.");
        }
        if (found.part != part) {
            throw new StorageException.IncompatibleFormatException(
                    directory
                            + " holds a "
                            + name(found.part)
                            + ", not a "
                            + name(part)
                            + "; check the data directories in the configuration.");
        }
        if (found.format > format) {
            throw new StorageException.IncompatibleFormatException(
                    origin
                            + "; this server knows formats up to "
                            + format
                            + ". Start the release that wrote it, or a later one.");
        }
    }

    private void write(FileIo io, Path directory) throws IOException {
        Path tempFile = directory.resolve(FILE_NAME + ".tmp");
        if (io.exists(tempFile)) io.delete(tempFile);
        try (FileIo.Channel channel = io.open(tempFile, FileIo.Mode.CREATE_NEW)) {
            channel.write(ByteBuffer.wrap(serialize().getBytes(StandardCharsets.UTF_8)), 0);
            channel.sync(true);
        }
        io.rename(tempFile, directory.resolve(FILE_NAME));
        io.syncDirectory(directory);
    }

    private static FormatMarker read(FileIo io, Path path) throws IOException {
        String text;
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(channel.size(), MAX_BYTES));
            while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) continue;
            text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
        }
        FormatMarker marker = parse(text);
        if (marker == null || marker.format < 1 || !marker.serialize().equals(text)) {
            throw new StorageException.CorruptionException(
                    path + " is damaged; restore the member from its peers or from a backup", null);
        }
        return marker;
    }

    /**
     * The stamp in a text, or null; {@link #serialize()} of the result must give the text again.
     */
    private static FormatMarker parse(String text) {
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
        String lines = "plugin=" + plugin + "\npart=" + name(part) + "\nformat=" + format + "\n";
        CRC32C crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.UTF_8));
        return lines + "crc=" + Long.toHexString(crc.getValue()) + "\n";
    }

    private static String name(StorageProvider.Part part) {
        return switch (part) {
            case LOG -> "log";
            case STATE -> "state";
        };
    }
}
