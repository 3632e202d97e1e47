package io.quorate.spi.transport.tck;

import io.quorate.spi.transport.SnapshotBody;

import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicBoolean;

/** A snapshot body that delegates to a lambda and records whether it was closed. */
final class TestSnapshotBody implements SnapshotBody {
    /** Writes the content of a snapshot. */
    interface BodyWriter {
        void writeTo(OutputStream out) throws IOException;
    }

    final AtomicBoolean closed = new AtomicBoolean();
    private final BodyWriter writer;

    TestSnapshotBody(BodyWriter writer) {
        this.writer = writer;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        writer.writeTo(out);
    }

    @Override
    public void close() {
        closed.set(true);
    }
}
