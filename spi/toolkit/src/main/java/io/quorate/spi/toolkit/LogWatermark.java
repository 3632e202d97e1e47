package io.quorate.spi.toolkit;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A file with the sequence number of a store's last synced header, and then its complement. It
 * shows that the store has lost acknowledged writes.
 *
 * <p>The file is durable before the store writes its format marker. It is then overwritten after
 * each of the store's fsyncs, and needs none of its own: it is never ahead. A wrong complement may
 * be a torn write, and proves nothing. Not thread-safe.
 */
final class LogWatermark {
    private static final String FILE_NAME = "WATERMARK";
    private static final int BYTES = 2 * Long.BYTES;

    private final FileIo.Channel file;
    private final ByteBuffer content = ByteBuffer.allocate(BYTES);

    private LogWatermark(FileIo.Channel file) {
        this.file = file;
    }

    /** Creates the file, unless the store exists. Call this before the store is opened. */
    static void createIfNew(StorageEnv env) throws IOException {
        FileIo io = env.io();
        Path path = env.directory().resolve(FILE_NAME);
        if (FormatMarker.find(io, env.directory()).isPresent()) return;
        try (FileIo.Channel file = openFile(io, path)) {
            if (file.size() < BYTES) file.write(ByteBuffer.allocate(BYTES), 0);
            file.sync(true);
        }
        io.syncDirectory(env.directory());
    }

    private static FileIo.Channel openFile(FileIo io, Path path) throws IOException {
        return io.open(path, io.exists(path) ? FileIo.Mode.READ_WRITE : FileIo.Mode.CREATE_NEW);
    }

    /**
     * Opens the file, and compares it with the header that a store has recovered.
     *
     * @throws StorageException.CorruptionException if the header is older, or the file is lost
     */
    static LogWatermark open(StorageEnv env, LogHeader recovered) throws IOException {
        Path path = env.directory().resolve(FILE_NAME);
        boolean isStrict = !env.acceptsLogPrefix();
        if (isStrict && !env.io().exists(path)) throw corruption(path + " is missing");
        var watermark = new LogWatermark(openFile(env.io(), path));
        try {
            if (isStrict && watermark.file.size() < BYTES) throw corruption(path + " is truncated");
            if (isStrict && watermark.read() > recovered.sequence()) {
                throw corruption(
                        "the Raft log in " + env.directory() + " has lost acknowledged writes");
            }
            watermark.advance(recovered);
            return watermark;
        } catch (IOException | RuntimeException e) {
            watermark.file.close();
            throw e;
        }
    }

    private static StorageException corruption(String problem) {
        return new StorageException.CorruptionException(
                problem + "; restore the member from its peers or from a backup", null);
    }

    private long read() throws IOException {
        while (content.hasRemaining() && file.read(content, content.position()) > 0) continue;
        long sequence = content.getLong(0);
        return content.getLong(Long.BYTES) == ~sequence ? sequence : 0;
    }

    void advance(LogHeader synced) throws IOException {
        try {
            content.clear().putLong(synced.sequence()).putLong(~synced.sequence());
            file.write(content.flip(), 0);
        } catch (FileIo.DiskFullException e) {
            // The store's write has succeeded, and the file may lag behind it.
        }
    }

    void close() throws IOException {
        file.close();
    }
}
