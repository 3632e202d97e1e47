package io.quorate.engine.node.snapshot;

import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * The format in which a snapshot is transferred to a peer. Implementations are thread-safe; only
 * one snapshot is read at a time.
 */
public interface SnapshotFormat {
    /** The format between Quorate members: raw records, streamed on both sides. */
    SnapshotFormat NATIVE =
            new SnapshotFormat() {
                @Override
                public byte[] data(ReadView view) {
                    return new byte[0];
                }

                @Override
                public void write(ReadView view, OutputStream body) throws IOException {
                    SnapshotStreamCodec.writeWithIndexCheckpoint(view, body);
                }

                @Override
                public void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer)
                        throws IOException {
                    SnapshotStreamCodec.read(body, installer);
                }
            };

    /** Returns the {@link Snapshot#data} of the Raft message. Blocks the Raft loop. */
    byte[] data(ReadView view) throws IOException;

    /** Writes the body that follows the Raft message. */
    void write(ReadView view, OutputStream body) throws IOException;

    /**
     * Reads a body to its end and passes its records to the installer, which the caller still owns.
     *
     * @throws IOException if the stream fails or this release cannot use the snapshot
     */
    void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer) throws IOException;
}
