package io.quorate.engine.formats.bbolt;

import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.lease.LeaseCodec;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Imports a snapshot file into the state store of a new cluster, as {@code etcdutl snapshot
 * restore} does. Keys and related data are copied unchanged, the members are replaced, and metadata
 * about the old cluster's log is dropped. The imported state is at cluster protocol version 0.
 */
public final class SnapshotImporter {
    private static final Pattern VERSION = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})");
    private static final int[] NEWEST_RELEASE = {3, 7};

    /**
     * Metadata keys that describe the old cluster's log. They are not imported; their values are
     * derived from the new cluster when needed.
     */
    private static final Set<String> EXCLUDED_META_KEYS =
            Set.of("confState", "consistent_index", "storageVersion", "term");

    private final Function<Keyspace, Cursor> source;
    private final List<Member> members;
    private final RestoredRevision revision;
    private final Optional<V2Store> v2Store;

    /**
     * Creates an importer.
     *
     * @param file the snapshot
     * @param members the members of the new cluster
     * @param revision the revision at which the new cluster starts
     * @param v2Store the v2 store if the file does not contain it, or empty to use the file's
     * @throws StorageException.IncompatibleFormatException if a newer etcd wrote the file, or it
     *     has buckets that etcd does not use
     */
    public SnapshotImporter(
            BoltFile file,
            List<Member> members,
            RestoredRevision revision,
            Optional<V2Store> v2Store) {
        this(
                keyspace -> file.cursor(utf8(keyspace.name()), null, null),
                members,
                revision,
                v2Store);
        requireSupportedVersion(file);
        rejectUnknownBuckets(file);
    }

    /**
     * Creates an importer that reads a state store instead of a snapshot of it. The caller owns the
     * view, and must keep it open while the importer is in use.
     */
    public SnapshotImporter(ReadView view, List<Member> members, RestoredRevision revision) {
        this(
                keyspace -> view.cursor(keyspace, null, null, false),
                members,
                revision,
                Optional.empty());
    }

    private SnapshotImporter(
            Function<Keyspace, Cursor> source,
            List<Member> members,
            RestoredRevision revision,
            Optional<V2Store> v2Store) {
        this.source = source;
        this.members = List.copyOf(members);
        this.revision = revision;
        this.v2Store = v2Store;
    }

    /**
     * Adds all keyspaces to an installer, which the caller commits. Only a few pages are held in
     * memory.
     *
     * @throws StorageException.CorruptionException if the file is corrupt; {@link
     *     SnapshotStatus#verify} detects that before anything is written
     */
    public void importInto(SnapshotInstaller installer) {
        for (Keyspace keyspace : Keyspaces.ALL) {
            if (v2Store.isPresent() && isV2(keyspace)) {
                if (keyspace.equals(Keyspaces.V2_NODES)) {
                    v2Store.get().exportWithNewIndex(new InstallerSink(installer));
                }
            } else if (keyspace.equals(Keyspaces.META)) importMeta(installer);
            else if (keyspace.equals(Keyspaces.MEMBERS)) importMembers(installer);
            else if (keyspace.equals(Keyspaces.LEASE)) importLeases(installer);
            else if (!keyspace.equals(Keyspaces.MEMBERS_REMOVED)) copyBucket(keyspace, installer);
        }
    }

    /**
     * Like {@link #importInto(SnapshotInstaller)}, but for a member of the cluster that produced
     * the file, so the members are kept.
     *
     * @param overrides sorted records for keyspaces that are not taken from the file
     * @param v2Store the v2 store if the file does not contain it, or empty to use the file's
     */
    public static void importForSameCluster(
            BoltFile file,
            Map<Keyspace, Map<byte[], byte[]>> overrides,
            Optional<V2Store> v2Store,
            SnapshotInstaller installer) {
        var importer =
                new SnapshotImporter(
                        file, List.of(), new RestoredRevision.Unchanged(), Optional.empty());
        for (Keyspace keyspace : Keyspaces.ALL) {
            if (v2Store.isPresent() && isV2(keyspace)) {
                if (keyspace.equals(Keyspaces.V2_NODES)) {
                    v2Store.get().export(new InstallerSink(installer));
                }
            } else if (overrides.containsKey(keyspace)) {
                importInto(keyspace, overrides.get(keyspace), installer);
            } else if (keyspace.equals(Keyspaces.META)) importer.importMeta(installer);
            else importer.copyBucket(keyspace, installer);
        }
    }

    /**
     * Rejects the database of an etcd release that is newer than 3.7.
     *
     * @throws StorageException.IncompatibleFormatException if its storage version or its cluster
     *     version is newer
     */
    public static void requireSupportedVersion(BoltFile file) {
        requireSupportedVersion(file, Keyspaces.META, "storageVersion");
        requireSupportedVersion(file, Keyspaces.CLUSTER, "clusterVersion");
    }

    private static void requireSupportedVersion(BoltFile file, Keyspace bucket, String key) {
        String version =
                SnapshotStatus.readValue(file, bucket.name(), utf8(key))
                        .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                        .orElse("");
        Matcher matcher = VERSION.matcher(version);
        if (!matcher.lookingAt()) return;
        int[] release = {Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2))};
        if (Arrays.compare(release, NEWEST_RELEASE) <= 0) return;
        throw new StorageException.IncompatibleFormatException(
                ("%s holds data of etcd %s, but this release supports versions up to 3.7; use a"
                                + " newer release, or first run \"etcdctl downgrade enable 3.7\" on"
                                + " the etcd cluster")
                        .formatted(file.path(), matcher.group()));
    }

    private static boolean isV2(Keyspace keyspace) {
        return keyspace.equals(Keyspaces.V2_NODES) || keyspace.equals(Keyspaces.V2_EVENTS);
    }

    /** Installs both v2 keyspaces, which are adjacent, while a v2 store exports them in order. */
    private record InstallerSink(SnapshotInstaller installer) implements V2RecordSink {
        @Override
        public void put(Table table, byte[] key, byte[] record) {
            installer.put(
                    table == Table.NODES ? Keyspaces.V2_NODES : Keyspaces.V2_EVENTS, key, record);
        }

        @Override
        public void delete(Table table, byte[] key) {
            throw new AssertionError("copying a v2 store never deletes records");
        }
    }

    /**
     * Rejects a file that has unknown buckets. It may belong to another program, and the data in
     * those buckets would be lost silently.
     */
    private static void rejectUnknownBuckets(BoltFile file) {
        Set<String> knownBuckets = Set.copyOf(Keyspaces.ALL.stream().map(Keyspace::name).toList());
        for (byte[] bucket : file.bucketNames()) {
            String name = new String(bucket, StandardCharsets.UTF_8);
            if (!knownBuckets.contains(name)) {
                throw new StorageException.IncompatibleFormatException(
                        file.path()
                                + " has a bucket \""
                                + name
                                + "\", which etcd 3.0 to 3.7 does not use; specify a file written"
                                + " by \"etcdctl snapshot save\"");
            }
        }
    }

    private void importMeta(SnapshotInstaller installer) {
        TreeMap<byte[], byte[]> meta = new TreeMap<>(Arrays::compareUnsigned);
        try (Cursor cursor = cursor(Keyspaces.META)) {
            while (cursor.next()) {
                String name = new String(cursor.key(), StandardCharsets.UTF_8);
                if (!EXCLUDED_META_KEYS.contains(name)) meta.put(cursor.key(), cursor.value());
            }
        }
        meta.put(utf8(ClusterProtocol.META_KEY), ClusterProtocol.ETCD_COMPATIBLE.encode());
        if (revision instanceof RestoredRevision.Raised(long minBump)) {
            meta.put(utf8(MetaStore.RESTORE_PENDING_KEY), MetaStore.pendingRestore(minBump));
        }
        importInto(Keyspaces.META, meta, installer);
    }

    private void importMembers(SnapshotInstaller installer) {
        TreeMap<byte[], byte[]> records = new TreeMap<>(Arrays::compareUnsigned);
        for (Member member : members) {
            records.put(utf8(Long.toHexString(member.id())), MemberJson.write(member));
        }
        importInto(Keyspaces.MEMBERS, records, installer);
    }

    /** Omits the checkpoints, because a lease may have been renewed after the snapshot. */
    private void importLeases(SnapshotInstaller installer) {
        try (Cursor cursor = cursor(Keyspaces.LEASE)) {
            while (cursor.next()) {
                byte[] key = cursor.key();
                installer.put(
                        Keyspaces.LEASE, key, LeaseCodec.withoutCheckpoint(key, cursor.value()));
            }
        }
    }

    private void copyBucket(Keyspace keyspace, SnapshotInstaller installer) {
        try (Cursor cursor = cursor(keyspace)) {
            while (cursor.next()) installer.put(keyspace, cursor.key(), cursor.value());
        }
    }

    private static void importInto(
            Keyspace keyspace, Map<byte[], byte[]> records, SnapshotInstaller installer) {
        records.forEach((key, value) -> installer.put(keyspace, key, value));
    }

    private Cursor cursor(Keyspace keyspace) {
        return source.apply(keyspace);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
