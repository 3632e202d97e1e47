package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.io.OutputStream;

/** The content of an outgoing snapshot. Not thread-safe. */
@Stable(since = "1.0")
public interface SnapshotBody extends AutoCloseable {
    /**
     * Writes the entire snapshot. Called at most once.
     *
     * @param out blocks while the receiver applies backpressure. It does not retain the arrays that
     *     are written
     * @throws IOException if {@code out} fails or the snapshot cannot be produced; the receiver is
     *     notified and discards what it has received
     */
    void writeTo(OutputStream out) throws IOException;

    /** Releases the underlying resources. Idempotent. */
    @Override
    void close();
}
