package io.quorate.spi.toolkit;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A file with the sequence number of a store's last synced header, and then its complement. It
 * shows that the store has lost acknowledged writes.
 *
 * <p>The file is written after the store's fsync, so it needs none of its own: it is never ahead. A
 * file that is missing or damaged proves nothing, and is replaced. Not thread-safe.
 */
final class LogWatermark {
    private static final String FILE_NAME = "WATERMARK";

    private final FileIo.Channel file;
    private final ByteBuffer content = ByteBuffer.allocate(2 * Long.BYTES);

    private LogWatermark(FileIo.Channel file) {
        this.file = file;
    }

    /**
     * Opens the file, and compares it with the header that a store has recovered.
     *
     * @throws StorageException.CorruptionException if the header is older
     */
    static LogWatermark open(StorageEnv env, LogHeader recovered) throws IOException {
        Path path = env.directory().resolve(FILE_NAME);
        FileIo.Mode mode = env.io().exists(path) ? FileIo.Mode.READ_WRITE : FileIo.Mode.CREATE_NEW;
        var watermark = new LogWatermark(env.io().open(path, mode));
        try {
            if (watermark.read() > recovered.sequence() && !env.acceptsLogPrefix()) {
                throw new StorageException.CorruptionException(
                        "the Raft log in %s has lost acknowledged writes; restore the member from its peers or from a backup"
                                .formatted(env.directory()),
                        null);
            }
            watermark.advance(recovered);
            return watermark;
        } catch (IOException | RuntimeException e) {
            watermark.file.close();
            throw e;
        }
    }

    private long read() throws IOException {
        while (content.hasRemaining() && file.read(content, content.position()) > 0) continue;
        long sequence = content.getLong(0);
        return !content.hasRemaining() && content.getLong(Long.BYTES) == ~sequence ? sequence : 0;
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
