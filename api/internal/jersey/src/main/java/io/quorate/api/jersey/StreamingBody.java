package io.quorate.api.jersey;

import java.util.function.Consumer;

/**
 * The body of an answer that comes later, maybe much later: the entity of a response whose status
 * and headers go out at once. While it waits, only its thread and the connection are kept.
 */
public interface StreamingBody extends AutoCloseable {
    /**
     * Writes the body, and returns at its end. Runs in a thread of its own, which is interrupted
     * when the client goes.
     *
     * @param out sends a piece at once; blocks while the client does not keep up
     * @throws InterruptedException as soon as it is interrupted
     */
    void write(Consumer<byte[]> out) throws InterruptedException;

    /** Called at the end in any case, also when nothing could be written. */
    @Override
    void close();
}
