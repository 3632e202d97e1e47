package io.quorate.engine.node.snapshot;

import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** How a whole state travels to another member. Any thread; one snapshot is read at a time. */
public interface SnapshotFormat {
    /** The rows as they are, streamed at both ends: the form between members of ours. */
    SnapshotFormat NATIVE =
            new SnapshotFormat() {
                @Override
                public byte[] data(ReadView view) {
                    return new byte[0];
                }

                @Override
                public void write(ReadView view, OutputStream body) throws IOException {
                    SnapshotStreamCodec.write(view, body);
                }

                @Override
                public void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer)
                        throws IOException {
                    SnapshotStreamCodec.read(body, installer);
                }
            };

    /** What travels in raft's message, as {@link Snapshot#data}. Raft waits meanwhile. */
    byte[] data(ReadView view);

    /** Writes what travels behind the message. */
    void write(ReadView view, OutputStream body) throws IOException;

    /**
     * Reads a body to its end and feeds the install, which stays the caller's.
     *
     * @throws IOException for a stream that fails, or a state that this release cannot take
     */
    void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer) throws IOException;
}
