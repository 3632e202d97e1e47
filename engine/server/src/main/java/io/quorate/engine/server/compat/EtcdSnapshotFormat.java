package io.quorate.engine.server.compat;

import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.datadir.V2StoreSnapshot;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;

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
public final class EtcdSnapshotFormat implements SnapshotFormat {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Path incoming;

    /**
     * @param incoming where a file lies while it is read, for its pages come in no useful order
     */
    public EtcdSnapshotFormat(Path incoming) {
        this.incoming = incoming;
    }

    @Override
    public byte[] data(ReadView view) {
        EtcdMembership cluster = EtcdMembership.fromBuckets(view);
        V2Store tree =
                cluster.generation().hasV2Store() ? StateMachine.loadV2Store(view) : new V2Store();
        return new V2StoreSnapshot(tree, cluster.toV2Files())
                .toJson()
                .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void write(ReadView view, OutputStream body) throws IOException {
        boolean v2InJson = EtcdMembership.fromBuckets(view).generation().hasV2Store();
        OutputStream out = new BufferedOutputStream(body, BUFFER_BYTES);
        BoltWriter.plan(
                        v2InJson
                                ? SnapshotExporter.withoutV2Store(view)
                                : new SnapshotExporter(view))
                .writeTo(out);
        out.flush();
    }

    @Override
    public void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer)
            throws IOException {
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
                install(snapshot, file, installer);
            }
        } catch (IllegalArgumentException e) {
            throw new IOException("the snapshot is none of etcd 3.5 to 3.7: " + e.getMessage(), e);
        } finally {
            Files.deleteIfExists(incoming);
        }
    }

    private static void install(Snapshot snapshot, BoltFile file, SnapshotInstaller installer)
            throws IOException {
        try (ReadView buckets = new BoltStateStore(file).view()) {
            EtcdMembership cluster = EtcdMembership.fromBuckets(buckets);
            Map<Keyspace, Map<byte[], byte[]>> overrides = new HashMap<>();
            if (cluster.generation().hasV2Store()) {
                V2StoreSnapshot store =
                        V2StoreSnapshot.parse(new String(snapshot.data(), StandardCharsets.UTF_8));
                cluster = EtcdMembership.fromV2Files(store.clusterNodes());
                overrides.putAll(cluster.toBuckets(buckets));
                overrides.putAll(SnapshotImporter.v2Records(store.store()::export));
            }
            check(snapshot, buckets.applied().index(), cluster);
            SnapshotImporter.importForSameCluster(file, overrides, installer);
        }
    }

    private static void check(Snapshot snapshot, long fileIndex, EtcdMembership cluster)
            throws IOException {
        if (cluster.generation() == EtcdReleaseLine.LATER) {
            throw new IOException(
                    "the snapshot is of a cluster of version %s, which release %s does not know; upgrade this member first"
                            .formatted(cluster.version(), ServerVersion.ETCD));
        }
        // The entries between would be applied twice. A file may be behind: by entries that wrote
        // nothing.
        if (fileIndex > snapshot.index()) {
            throw new IOException(
                    "the snapshot of index %d came with a file of index %d; the leader will send another"
                            .formatted(snapshot.index(), fileIndex));
        }
        // After a restart this member would count its majority by the records.
        if (!cluster.matches(snapshot.conf())) {
            throw new IOException(
                    "the snapshot lists the members %s, but its sender's Raft has %s; move the lead to another member"
                            .formatted(cluster.members(), snapshot.conf()));
        }
    }
}
