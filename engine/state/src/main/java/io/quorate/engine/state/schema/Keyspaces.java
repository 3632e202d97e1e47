package io.quorate.engine.state.schema;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.StorageException;

import java.util.List;

/**
 * The keyspaces of the state store. Their names and IDs are those of etcd's buckets, and are part
 * of the on-disk format.
 */
public final class Keyspaces {
    /**
     * Maps a revision (17 bytes, or 18 with the tombstone marker) to an {@code mvccpb.KeyValue}.
     */
    public static final Keyspace KEY = new Keyspace(1, "key");

    public static final Keyspace META = new Keyspace(2, "meta");
    public static final Keyspace LEASE = new Keyspace(3, "lease");
    public static final Keyspace ALARM = new Keyspace(4, "alarm");
    public static final Keyspace CLUSTER = new Keyspace(5, "cluster");
    public static final Keyspace MEMBERS = new Keyspace(10, "members");
    public static final Keyspace MEMBERS_REMOVED = new Keyspace(11, "members_removed");
    public static final Keyspace AUTH = new Keyspace(20, "auth");
    public static final Keyspace AUTH_USERS = new Keyspace(21, "authUsers");
    public static final Keyspace AUTH_ROLES = new Keyspace(22, "authRoles");

    /** The nodes of the v2 store, by path. etcd keeps them outside its backend. */
    public static final Keyspace V2_NODES = new Keyspace(30, "tree");

    /** The event history of the v2 store. */
    public static final Keyspace V2_EVENTS = new Keyspace(31, "treeEvents");

    /**
     * What a member needs to load and verify its key index: the inventory, a reference to the
     * checkpoint, and the tombstones that have been compacted since. Not part of the replicated
     * state, so a copy of {@link #ALL} keyspaces has no checkpoint.
     */
    public static final Keyspace CHECKPOINT = new Keyspace(40, "indexCheckpoint");

    /** The blocks of the index checkpoint. Exists only in the snapshots that members exchange. */
    public static final Keyspace CHECKPOINT_BLOCKS = new Keyspace(41, "indexCheckpointBlocks");

    /** All keyspaces of the replicated state, in ID order. */
    public static final List<Keyspace> ALL =
            List.of(
                    KEY,
                    META,
                    LEASE,
                    ALARM,
                    CLUSTER,
                    MEMBERS,
                    MEMBERS_REMOVED,
                    AUTH,
                    AUTH_USERS,
                    AUTH_ROLES,
                    V2_NODES,
                    V2_EVENTS);

    private Keyspaces() {}

    /**
     * Implements {@link io.quorate.spi.storage.StorageDecoratorEnv#hasUserDataInKeys}. The result
     * for a keyspace is part of the on-disk format of decorated stores.
     */
    public static boolean hasUserDataInKeys(Keyspace keyspace) {
        return keyspace.id() != KEY.id() && keyspace.id() != CHECKPOINT.id();
    }

    /** Returns the error for a record that is missing or malformed, with the remedy appended. */
    public static StorageException corruption(String problem) {
        return new StorageException.CorruptionException(
                problem + "; restore this member from a snapshot or from its peers", null);
    }
}
