package io.quorate.engine.node.membership;

import com.google.protobuf.ByteString;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * The random identity of a cluster, as far as one member knows it: the ID of each member's data
 * directory (ADR 41). Immutable.
 *
 * <p>Two clusters that are formed from the same flags have the same cluster ID. But each is formed
 * by a majority, so at least one member ID has a different directory in each.
 *
 * <p>The encoding has 25 bytes per member, in the order of their IDs: the member ID and the
 * components of its {@link DirectoryId}, big-endian.
 */
final class ClusterIdentity {
    /** The most directories that an identity lists. */
    static final int MAX_DIRECTORIES = 1024;

    /**
     * Takes the place of a member ID in the entry whose random part is a digest of restored data.
     * No member has this ID.
     */
    static final long RESTORED_DATA = 0;

    private static final int ENTRY_BYTES = 3 * Long.BYTES + 1;

    /** How a data directory came to be. The order of the constants is part of the encoding. */
    enum Origin {
        /** It was empty, and the member is one of the initial members. */
        BOOTSTRAPPED,
        /** It was empty, and the member joined a running cluster. */
        JOINED,
        /** It already had data: from a restore or from etcd. */
        IMPORTED
    }

    /**
     * The identity of a data directory.
     *
     * @param createdMillis when the ID was assigned, in milliseconds since the epoch
     */
    record DirectoryId(long random, long createdMillis, Origin origin) {}

    private final TreeMap<Long, DirectoryId> directories;
    private final ByteString encoded;

    private ClusterIdentity(TreeMap<Long, DirectoryId> directories) {
        this.directories = directories;
        ByteBuffer out = ByteBuffer.allocate(directories.size() * ENTRY_BYTES);
        directories.forEach((memberId, directory) ->
                out.putLong(memberId)
                        .putLong(directory.random())
                        .putLong(directory.createdMillis())
                        .put((byte) directory.origin().ordinal()));
        this.encoded = ByteString.copyFrom(out.array());
    }

    /** Returns the identity that lists only one directory. */
    static ClusterIdentity of(long memberId, DirectoryId directory) {
        return new ClusterIdentity(new TreeMap<>(Map.of(memberId, directory)));
    }

    /**
     * Decodes an identity.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static ClusterIdentity decode(ByteString bytes) {
        if (bytes.size() % ENTRY_BYTES != 0 || bytes.size() > MAX_DIRECTORIES * ENTRY_BYTES) {
            throw new IllegalArgumentException("cluster identity has an invalid length");
        }
        Origin[] origins = Origin.values();
        TreeMap<Long, DirectoryId> directories = new TreeMap<>();
        for (ByteBuffer in = bytes.asReadOnlyByteBuffer(); in.hasRemaining(); ) {
            long memberId = in.getLong();
            long random = in.getLong();
            long createdMillis = in.getLong();
            int origin = Byte.toUnsignedInt(in.get());
            if (origin >= origins.length) {
                throw new IllegalArgumentException("cluster identity has an unknown origin");
            }
            directories.put(memberId, new DirectoryId(random, createdMillis, origins[origin]));
        }
        return new ClusterIdentity(directories);
    }

    ByteString encoded() {
        return encoded;
    }

    /** Returns the directory of a member, or null if it is unknown. */
    @Nullable DirectoryId directoryOf(long memberId) {
        return directories.get(memberId);
    }

    /** Returns whether the ID of any listed member matches. */
    boolean listsAny(LongPredicate memberIds) {
        return directories.keySet().stream().anyMatch(memberIds::test);
    }

    /**
     * Returns the IDs of the members for which the other identity lists another directory, and
     * {@link #RESTORED_DATA} if the two have started from different data.
     */
    List<Long> conflictsWith(ClusterIdentity other) {
        if (excludesByRestore(other) || other.excludesByRestore(this)) {
            return List.of(RESTORED_DATA);
        }
        return directories.entrySet().stream()
                .filter(own ->
                        !own.getValue()
                                .equals(
                                        other.directories.getOrDefault(
                                                own.getKey(), own.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** No member of a restored cluster has begun as an empty initial member. */
    private boolean excludesByRestore(ClusterIdentity other) {
        return directories.containsKey(RESTORED_DATA)
                && other.directories.values().stream()
                        .anyMatch(directory -> directory.origin() == Origin.BOOTSTRAPPED);
    }

    /** Returns a copy with the members that only the other identity lists, up to the limit. */
    ClusterIdentity merge(ClusterIdentity other) {
        var merged = new TreeMap<>(directories);
        other.directories.forEach((memberId, directory) -> {
            if (merged.size() < MAX_DIRECTORIES) merged.putIfAbsent(memberId, directory);
        });
        return new ClusterIdentity(merged);
    }

    /**
     * Returns a copy without the members that joined and were removed. Those that formed the
     * cluster identify it even after their removal.
     */
    ClusterIdentity without(LongPredicate isRemoved) {
        var remaining = new TreeMap<>(directories);
        remaining
                .entrySet()
                .removeIf(entry ->
                        entry.getValue().origin() == Origin.JOINED
                                && isRemoved.test(entry.getKey()));
        return new ClusterIdentity(remaining);
    }
}
