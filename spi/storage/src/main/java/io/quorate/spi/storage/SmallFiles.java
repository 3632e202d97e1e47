package io.quorate.spi.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Reads and writes the small text files that describe a store. */
final class SmallFiles {
    private SmallFiles() {}

    /** Returns up to {@code maxBytes} of a file. */
    static String read(FileIo io, Path path, int maxBytes) throws IOException {
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(channel.size(), maxBytes));
            while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) continue;
            return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
        }
    }

    /** Creates or replaces a file atomically. Durable on return. */
    static void write(FileIo io, Path directory, String name, String text) throws IOException {
        Path tempFile = directory.resolve(name + DirectoryLock.TEMP_SUFFIX);
        if (io.exists(tempFile)) io.delete(tempFile);
        try (FileIo.Channel channel = io.open(tempFile, FileIo.Mode.CREATE_NEW)) {
            channel.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
            channel.sync(true);
        }
        io.rename(tempFile, directory.resolve(name));
        io.syncDirectory(directory);
    }

    /** Appends a line with the CRC32C of the given lines. */
    static String withChecksum(String lines) {
        CRC32C crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.UTF_8));
        return lines + "crc=" + Long.toHexString(crc.getValue()) + "\n";
    }
}
