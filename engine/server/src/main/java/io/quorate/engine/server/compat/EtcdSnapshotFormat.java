package io.quorate.engine.server.compat;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltStateStore;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.formats.datadir.V2StoreSnapshot;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.snapshot.NewerClusterException;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreLoader;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The snapshot format that upstream etcd members exchange: the v2 store as JSON in the Raft
 * message, followed by a bbolt file.
 *
 * <p>Up to etcd 3.5, the JSON includes the v2 keys. Later releases reject v2 keys there, so the v2
 * keys of a former Quorate cluster are sent in two additional buckets, which etcd stores and
 * forwards unchanged.
 *
 * <p>The JSON is part of a message and cannot be streamed. A sender needs a copy of the v2 store,
 * and then two copies of the JSON; a receiver needs all three together. A snapshot for which they
 * exceed {@link MemoryBudget#snapshotBytes} is rejected.
 */
public final class EtcdSnapshotFormat implements SnapshotFormat {
    private static final int BUFFER_BYTES = 64 << 10;

    /** Lets a member whose state exceeds its share still transfer a small v2 store. */
    private static final long MIN_MEMORY_BYTES = 4 << 20;

    private final Path incomingFile;
    private final MemoryBudget memory;

    /**
     * Creates the format.
     *
     * @param incomingFile the temporary file for a received snapshot, whose pages need random
     *     access. The JSON of an outgoing snapshot is staged next to it
     */
    public EtcdSnapshotFormat(Path incomingFile, MemoryBudget memory) {
        this.memory = memory;
        this.incomingFile = incomingFile;
    }

    @Override
    public byte[] data(ReadView view) throws IOException {
        EtcdMembership membership = EtcdMembership.fromBuckets(view);
        if (!membership.releaseLine().hasV2Store()) {
            var json = new ByteArrayOutputStream();
            new V2StoreSnapshot(new V2Store(), membership.toV2Keys()).writeJson(json);
            return json.toByteArray();
        }
        // With a file, the copy of the v2 store and its JSON are never in memory together.
        Path jsonFile = incomingFile.resolveSibling(incomingFile.getFileName() + ".v2.tmp");
        try (var file = ScratchFile.write(jsonFile, out -> writeJson(view, membership, out))) {
            return file.readAllBytes();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void writeJson(ReadView view, EtcdMembership membership, OutputStream file)
            throws IOException {
        var loader = new V2StoreLoader();
        load(view, Keyspaces.V2_NODES, V2RecordSink.Table.NODES, loader);
        load(view, Keyspaces.V2_EVENTS, V2RecordSink.Table.EVENTS, loader);
        // Escapes and repeated paths can make the JSON much larger than the store.
        try (var out =
                new FilterOutputStream(file) {
                    private long jsonBytes;

                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        jsonBytes += length;
                        requireMemory(2 * jsonBytes);
                        out.write(bytes, offset, length);
                    }
                }) {
            new V2StoreSnapshot(new V2Store(loader), membership.toV2Keys()).writeJson(out);
        }
    }

    private void load(
            ReadView view, Keyspace keyspace, V2RecordSink.Table table, V2StoreLoader loader) {
        try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
            while (cursor.next()) {
                loader.add(table, cursor.key(), cursor.value());
                requireMemory(loader.memoryBytes());
            }
        }
    }

    private void requireMemory(long bytes) {
        long availableBytes = Math.max(MIN_MEMORY_BYTES, memory.snapshotBytes());
        if (bytes <= availableBytes) return;
        throw new UncheckedIOException(
                new IOException(
                        "the v2 store is too large for a snapshot in the format of etcd 3.5: it needs more than the %d MiB that this member has available; raise its memory limit or delete v2 keys"
                                .formatted(availableBytes >> 20)));
    }

    @Override
    public void write(ReadView view, OutputStream body) throws IOException {
        OutputStream out = new BufferedOutputStream(body, BUFFER_BYTES);
        planDatabase(view).writeTo(out);
        out.flush();
    }

    /** Plans the bbolt file that accompanies {@link #data}. The view must stay open. */
    public static BoltWriter planDatabase(ReadView view) throws IOException {
        boolean v2InJson = EtcdMembership.fromBuckets(view).releaseLine().hasV2Store();
        return BoltWriter.plan(
                v2InJson ? SnapshotExporter.withoutV2Store(view) : new SnapshotExporter(view));
    }

    @Override
    public void read(Snapshot snapshot, InputStream body, SnapshotInstaller installer)
            throws IOException {
        try (ScratchFile received = ScratchFile.write(incomingFile, body::transferTo);
                BoltFile file = received.openBoltFile()) {
            install(snapshot, file, installer);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (IllegalArgumentException e) {
            throw new IOException("not a valid snapshot of etcd 3.5 to 3.7: " + e.getMessage(), e);
        }
    }

    private void install(Snapshot snapshot, BoltFile file, SnapshotInstaller installer)
            throws IOException {
        try (ReadView buckets = new BoltStateStore(file).view()) {
            EtcdMembership membership = EtcdMembership.fromBuckets(buckets);
            Map<Keyspace, Map<byte[], byte[]>> overrides = new HashMap<>();
            Optional<V2Store> v2Store = Optional.empty();
            if (membership.releaseLine().hasV2Store()) {
                byte[] json = snapshot.data();
                V2StoreSnapshot store =
                        V2StoreSnapshot.parse(
                                json, bytes -> requireMemory(bytes + 2L * json.length));
                membership = EtcdMembership.fromV2Keys(store.clusterNodes());
                overrides.putAll(membership.toBuckets(buckets));
                v2Store = Optional.of(store.store());
            }
            validateSnapshot(snapshot, buckets.applied().index(), membership);
            SnapshotImporter.importForSameCluster(file, overrides, v2Store, installer);
        }
    }

    private static void validateSnapshot(
            Snapshot snapshot, long databaseIndex, EtcdMembership membership) throws IOException {
        if (membership.releaseLine() == EtcdReleaseLine.LATER) {
            throw new NewerClusterException(
                    "snapshot has cluster version %s, which release %s does not support; upgrade this member first"
                            .formatted(membership.version(), ServerVersion.ETCD));
        }
        // If the database file were ahead of the snapshot index, the entries in between would be
        // applied twice. The file may lag behind by entries that wrote nothing.
        if (databaseIndex > snapshot.index()) {
            throw new IOException(
                    "snapshot at index %d has a database file at the later index %d; the leader will send a new snapshot"
                            .formatted(snapshot.index(), databaseIndex));
        }
        // The two must match, because after a restart this member computes its quorum from the
        // stored membership.
        if (!membership.matches(snapshot.conf())) {
            throw new IOException(
                    "snapshot lists the members %s, but the sender's Raft configuration is %s; transfer leadership to another member"
                            .formatted(membership.members(), snapshot.conf()));
        }
    }
}
