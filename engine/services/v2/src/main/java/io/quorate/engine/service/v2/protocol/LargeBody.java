package io.quorate.engine.service.v2.protocol;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.jersey.StreamingBody;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A response body that is encoded while it is sent. It holds a reservation in the responses pool
 * until it is closed. Not thread-safe.
 */
public final class LargeBody implements StreamingBody {

    /** The memory for encoding: the JSON buffers, one chunk, and a cursor. */
    public static final int BUFFER_BYTES = 192 << 10;

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final MemoryPool pool;
    private final long reservedBytes;
    private Consumer<Consumer<byte[]>> content = out -> {};
    private Runnable onClose = () -> {};

    private LargeBody(MemoryPool pool, long reservedBytes) {
        this.pool = pool;
        this.reservedBytes = reservedBytes;
    }

    /** Returns a JSON value, or empty if it is longer than one chunk and must be streamed. */
    public static Optional<String> encodeIfSmall(Consumer<JsonWriter> content) {
        JsonWriter json =
                JsonWriter.goCompatible(chunk -> {
                    throw new TooLargeException();
                });
        try {
            content.accept(json);
            return Optional.of(json.toString());
        } catch (TooLargeException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns an empty body once its memory is available.
     *
     * @throws KeyException if it is not available within 30 s
     */
    public static LargeBody reserve(MemoryPool pool, long bytes) {
        if (!pool.acquire(bytes, MAX_WAIT)) {
            pool.recordRejection();
            throw KeyException.overloaded();
        }
        return new LargeBody(pool, bytes);
    }

    /** Returns an empty body without waiting, for data that is in memory already. */
    public static LargeBody charge(MemoryPool pool, long bytes) {
        pool.forceAcquire(bytes);
        return new LargeBody(pool, bytes);
    }

    /**
     * Sets the content.
     *
     * @param content passes the chunks of the body to its argument
     * @param onClose releases what the content reads
     */
    public LargeBody withContent(Consumer<Consumer<byte[]>> content, Runnable onClose) {
        this.content = content;
        this.onClose = onClose;
        return this;
    }

    @Override
    public void write(Output out) {
        content.accept(out);
    }

    @Override
    public void close() {
        onClose.run();
        pool.release(reservedBytes);
    }

    private static final class TooLargeException extends RuntimeException {
        private static final long serialVersionUID = 1;

        TooLargeException() {
            super(null, null, false, false);
        }
    }
}
