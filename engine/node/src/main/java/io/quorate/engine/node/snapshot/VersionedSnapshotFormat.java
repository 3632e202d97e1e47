package io.quorate.engine.node.snapshot;

import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;

/**
 * Writes etcd's snapshot format at cluster protocol version 0 and the native format otherwise, and
 * reads both.
 */
public record VersionedSnapshotFormat(SnapshotFormat etcdFormat) implements SnapshotFormat {
    @Override
    public byte[] data(ReadView view) throws IOException {
        return formatOf(view).data(view);
    }

    @Override
    public void write(ReadView view, OutputStream body) throws IOException {
        formatOf(view).write(view, body);
    }

    private SnapshotFormat formatOf(ReadView view) {
        return ClusterProtocol.load(view).isEtcdCompatible() ? etcdFormat : NATIVE;
    }

    @Override
    public void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer)
            throws IOException {
        // A bbolt file begins with page number 0, and a native snapshot with a keyspace ID.
        var in = new PushbackInputStream(body);
        int firstByte = in.read();
        if (firstByte >= 0) in.unread(firstByte);
        (firstByte == 0 ? etcdFormat : NATIVE).read(snapshot, in, installer);
    }
}
