package io.quorate.engine.server;

import io.quorate.engine.bolt.BoltFile;
import io.quorate.engine.bolt.BoltState;
import io.quorate.engine.bolt.BoltWriter;
import io.quorate.engine.bolt.StateRestore;
import io.quorate.engine.bolt.StateSnapshot;
import io.quorate.engine.datadir.V2Store;
import io.quorate.engine.node.SnapshotFormat;
import io.quorate.engine.node.Version;
import io.quorate.engine.raft.Snapshot;
import io.quorate.engine.state.Generation;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.tree.Tree;
import io.quorate.spi.storage.Install;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;

/**
 * Snapshots as members of etcd send them to each other: the v2 store as JSON in raft's message, and
 * a bbolt file behind it.
 *
 * <p>Up to 3.5 the keys of the v2 API are in the JSON. Later releases want none there, so those of
 * a cluster that was ours travel in two more buckets, which etcd keeps and hands on untouched.
 */
final class EtcdSnapshots implements SnapshotFormat {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Path incoming;

    /**
     * @param incoming where a file lies while it is read, for its pages come in no useful order
     */
    EtcdSnapshots(Path incoming) {
        this.incoming = incoming;
    }

    @Override
    public byte[] data(ReadView view) {
        ClusterRecords cluster = ClusterRecords.inBuckets(view);
        Tree tree = cluster.generation().hasV2Store() ? StateMachine.treeOf(view) : new Tree();
        return new V2Store(tree, cluster.files()).json().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void write(ReadView view, OutputStream body) throws IOException {
        boolean inJson = ClusterRecords.inBuckets(view).generation().hasV2Store();
        OutputStream out = new BufferedOutputStream(body, BUFFER_BYTES);
        BoltWriter.plan(inJson ? StateSnapshot.withoutTree(view) : new StateSnapshot(view))
                .writeTo(out);
        out.flush();
    }

    @Override
    public void read(Snapshot snapshot, InputStream body, Install install) throws IOException {
        Files.createDirectories(incoming.getParent());
        Files.deleteIfExists(incoming);
        Files.createFile(
                incoming,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        try {
            try (OutputStream out = Files.newOutputStream(incoming)) {
                body.transferTo(out);
            }
            try (BoltFile file = BoltFile.open(incoming)) {
                feed(snapshot, file, install);
            }
        } catch (IllegalArgumentException e) {
            throw new IOException("the snapshot is none of etcd 3.5 to 3.7: " + e.getMessage(), e);
        } finally {
            Files.deleteIfExists(incoming);
        }
    }

    private static void feed(Snapshot snapshot, BoltFile file, Install install) throws IOException {
        try (ReadView buckets = new BoltState(file).view()) {
            ClusterRecords cluster = ClusterRecords.inBuckets(buckets);
            Map<Keyspace, Map<byte[], byte[]>> instead = new HashMap<>();
            if (cluster.generation().hasV2Store()) {
                V2Store store = V2Store.parse(new String(snapshot.data(), StandardCharsets.UTF_8));
                cluster = ClusterRecords.inFiles(store.cluster());
                instead.putAll(cluster.rows(buckets));
                instead.putAll(StateRestore.treeRows(store.tree()::save));
            }
            check(snapshot, buckets.applied().index(), cluster);
            StateRestore.feedSameCluster(file, instead, install);
        }
    }

    private static void check(Snapshot snapshot, long inFile, ClusterRecords cluster)
            throws IOException {
        if (cluster.generation() == Generation.LATER) {
            throw new IOException(
                    "the snapshot is of a cluster of version %s, which release %s does not know; upgrade this member first"
                            .formatted(cluster.version(), Version.ETCD));
        }
        // The entries between would be applied twice. A file may be behind: by entries that wrote
        // nothing.
        if (inFile > snapshot.index()) {
            throw new IOException(
                    "the snapshot of index %d came with a file of index %d; the leader will send another"
                            .formatted(snapshot.index(), inFile));
        }
        // After a restart this member would count its majority by the records.
        if (!cluster.agreeWith(snapshot.conf())) {
            throw new IOException(
                    "the snapshot lists the members %s, but its sender's Raft has %s; move the lead to another member"
                            .formatted(cluster.members(), snapshot.conf()));
        }
    }
}
