package io.quorate.engine.formats.bbolt;

import io.quorate.api.common.FairYield;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.lease.LeaseCodec;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Presents a state store in etcd's bucket layout. All ten etcd buckets are written, even if they
 * are empty. If the v2 store has data, it is written to two additional buckets, which etcd ignores.
 *
 * <p>Values that etcd stores but this server derives are added: {@code consistent_index} and {@code
 * term} from the view's position, {@code confStateJson} from the members, and {@code
 * storageVersion} from the cluster version, all in {@code meta}; and the initial auth revision in
 * {@code auth}.
 */
public final class SnapshotExporter implements BoltContent {
    private static final byte[] CLUSTER_VERSION_KEY = utf8("clusterVersion");
    private static final byte[] AUTH_REVISION_KEY = utf8("authRevision");
    private static final byte[] CONF_STATE_KEY = utf8("confState");
    private static final byte[] CONSISTENT_INDEX_KEY = utf8("consistent_index");
    private static final byte[] STORAGE_VERSION_KEY = utf8("storageVersion");
    private static final byte[] TERM_KEY = utf8("term");

    private static final List<Keyspace> KEYSPACES_BY_NAME =
            Keyspaces.ALL.stream().sorted(Comparator.comparing(Keyspace::name)).toList();

    private static final Set<Keyspace> V2_KEYSPACES =
            Set.of(Keyspaces.V2_NODES, Keyspaces.V2_EVENTS);

    private final ReadView view;
    private final boolean includeV2Store;

    /**
     * Creates an exporter. The caller owns the view, and must keep it open while the exporter is in
     * use.
     */
    public SnapshotExporter(ReadView view) {
        this(view, true);
    }

    private SnapshotExporter(ReadView view, boolean includeV2Store) {
        this.view = view;
        this.includeV2Store = includeV2Store;
    }

    /**
     * Returns an exporter of etcd's ten buckets only, for a receiver that gets the v2 store
     * separately.
     */
    public static SnapshotExporter withoutV2Store(ReadView view) {
        return new SnapshotExporter(view, false);
    }

    /**
     * Returns etcd's storage version, such as {@code 3.7.0}. Empty for cluster versions before 3.6,
     * which did not store one.
     */
    public Optional<String> storageVersion() {
        return Optional.ofNullable(view.get(Keyspaces.CLUSTER, CLUSTER_VERSION_KEY))
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                .filter(SnapshotExporter::persistsStorageVersion);
    }

    private static boolean persistsStorageVersion(String version) {
        String[] parts = version.split("\\.");
        int major = Integer.parseInt(parts[0]);
        return major > 3 || major == 3 && Integer.parseInt(parts[1]) >= 6;
    }

    @Override
    public void writeTo(Sink sink) throws IOException {
        boolean exportV2Store = includeV2Store && hasV2Data();
        for (Keyspace keyspace : KEYSPACES_BY_NAME) {
            if (!exportV2Store && V2_KEYSPACES.contains(keyspace)) continue;
            sink.beginBucket(utf8(keyspace.name()));
            if (keyspace.equals(Keyspaces.META)) writeTo(metaBucket(), sink);
            else if (keyspace.equals(Keyspaces.AUTH)) writeTo(authBucket(), sink);
            else if (keyspace.equals(Keyspaces.LEASE)) writeLeases(sink);
            else writeTo(keyspace, sink);
        }
    }

    /**
     * Omits the checkpoints, with which etcd would renew a lease for less than its TTL. A cluster
     * that etcd can join sends snapshots in this format, and its members need the same records.
     */
    private void writeLeases(Sink sink) throws IOException {
        if (ClusterProtocol.load(view).isEtcdCompatible()) {
            writeTo(Keyspaces.LEASE, sink);
            return;
        }
        try (Cursor cursor = view.cursor(Keyspaces.LEASE, null, null, false)) {
            while (cursor.next()) {
                sink.put(cursor.key(), LeaseCodec.withoutCheckpoint(cursor.key(), cursor.value()));
            }
        }
    }

    private boolean hasV2Data() {
        try (Cursor nodes = view.cursor(Keyspaces.V2_NODES, null, null, false)) {
            return nodes.next();
        }
    }

    private void writeTo(Keyspace keyspace, Sink sink) throws IOException {
        var fairYield = new FairYield();
        try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
            while (cursor.next()) {
                sink.put(cursor);
                fairYield.yieldIfDue();
            }
        }
    }

    private static void writeTo(Map<byte[], byte[]> entries, Sink sink) throws IOException {
        for (Map.Entry<byte[], byte[]> entry : entries.entrySet()) {
            sink.put(entry.getKey(), entry.getValue());
        }
    }

    private Map<byte[], byte[]> metaBucket() {
        Map<byte[], byte[]> meta = readAll(Keyspaces.META);
        meta.remove(utf8(ClusterProtocol.META_KEY));
        meta.put(CONSISTENT_INDEX_KEY, encodeLong(view.applied().index()));
        meta.put(TERM_KEY, encodeLong(view.applied().term()));
        meta.computeIfAbsent(CONF_STATE_KEY, missing -> confStateJson());
        storageVersion().ifPresent(version -> meta.put(STORAGE_VERSION_KEY, utf8(version)));
        return meta;
    }

    private Map<byte[], byte[]> authBucket() {
        Map<byte[], byte[]> auth = readAll(Keyspaces.AUTH);
        auth.putIfAbsent(AUTH_REVISION_KEY, encodeLong(1));
        return auth;
    }

    /** Reads a small keyspace into memory. */
    private Map<byte[], byte[]> readAll(Keyspace keyspace) {
        Map<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
        try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
            while (cursor.next()) entries.put(cursor.key(), cursor.value());
        }
        return entries;
    }

    /** Returns Raft's {@code ConfState} in the JSON encoding that Go produces. */
    private byte[] confStateJson() {
        List<Member> members = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS, null, null, false)) {
            while (cursor.next()) members.add(MemberJson.read(cursor.value()));
        }
        return utf8(
                "{"
                        + idsJsonField(
                                "voters", members.stream().filter(m -> !m.learner()).toList())
                        + idsJsonField(
                                "learners", members.stream().filter(Member::learner).toList())
                        + "\"auto_leave\":false}");
    }

    private static String idsJsonField(String name, List<Member> members) {
        if (members.isEmpty()) return "";
        return members.stream()
                .map(Member::id)
                .sorted(Long::compareUnsigned)
                .map(Long::toUnsignedString)
                .collect(Collectors.joining(",", "\"" + name + "\":[", "],"));
    }

    private static byte[] encodeLong(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
