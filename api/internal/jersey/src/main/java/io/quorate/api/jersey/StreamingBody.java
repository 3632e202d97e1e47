package io.quorate.api.jersey;

import java.util.function.Consumer;

/**
 * A response entity that is written after the status and headers have been sent, possibly much
 * later. While it waits, it retains only its thread and the connection.
 */
public interface StreamingBody extends AutoCloseable {
    /**
     * Writes the body, returning when it is complete. Runs on a dedicated thread, which is
     * interrupted if the client disconnects.
     *
     * @param out sends a chunk immediately; blocks while the client applies backpressure
     * @throws InterruptedException promptly after an interrupt
     */
    void write(Consumer<byte[]> out) throws InterruptedException;

    /** Releases resources. Always called, even if nothing was written. */
    @Override
    void close();
}
