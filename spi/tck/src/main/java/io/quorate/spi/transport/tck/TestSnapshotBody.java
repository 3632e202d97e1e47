package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.transport.SnapshotBody;

import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** A snapshot body that delegates to a lambda and records whether it was closed. */
final class TestSnapshotBody implements SnapshotBody {
    /** Writes the content of a snapshot. */
    interface BodyWriter {
        void writeTo(OutputStream out) throws IOException;
    }

    private final AtomicInteger writes = new AtomicInteger();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final BodyWriter writer;

    TestSnapshotBody(BodyWriter writer) {
        this.writer = writer;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        writes.incrementAndGet();
        if (closed.get()) throw new IOException("the body is closed");
        writer.writeTo(out);
    }

    @Override
    public void close() {
        closed.set(true);
    }

    void assertReleased() {
        awaitTrue(closed::get, "the body must be closed");
        assertTrue(writes.get() <= 1, "the body must be written at most once");
    }
}
