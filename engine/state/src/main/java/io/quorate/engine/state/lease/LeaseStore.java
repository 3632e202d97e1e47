package io.quorate.engine.state.lease;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The leases and the keys attached to each. Which lease a key has is in its {@link IndexEntry}, and
 * in its row; the sets here are the way back.
 *
 * <p>The apply thread changes it, any thread reads. What a command attaches and detaches shows when
 * the command is over, to all at once.
 */
public final class LeaseStore {
    private final Map<Long, LeaseEntry> byId = new ConcurrentHashMap<>();

    /** What the running command does, in order. */
    private final List<KeyChange> pendingChanges = new ArrayList<>();

    private LeaseStore() {}

    /** Takes the leases of a store, and the keys of its index. */
    public static LeaseStore load(ReadView view, KeyIndex index) {
        LeaseStore leases = new LeaseStore();
        try (Cursor cursor = view.cursor(Keyspaces.LEASE, null, null, false)) {
            while (cursor.next()) leases.add(LeaseCodec.decode(cursor.key(), cursor.value()));
        }
        if (!leases.byId.isEmpty()) leases.attachAll(index);
        return leases;
    }

    private void attachAll(KeyIndex index) {
        KeyIndex.ascend(
                index.root(),
                null,
                null,
                newest -> {
                    attach(newest.lease(), newest.key);
                    return true;
                });
        endCommand();
    }

    public boolean exists(long id) {
        return byId.containsKey(id);
    }

    public Optional<Lease> get(long id) {
        return Optional.ofNullable(byId.get(id)).map(entry -> entry.lease);
    }

    public List<Lease> all() {
        List<Lease> all = new ArrayList<>(byId.size());
        byId.values().forEach(entry -> all.add(entry.lease));
        return all;
    }

    /** Its keys in order; empty for a lease that is not there. */
    public List<byte[]> keys(long id) {
        LeaseEntry entry = byId.get(id);
        if (entry == null) return List.of();
        byte[][] keys;
        synchronized (this) {
            keys = entry.keys.toArray(byte[][]::new);
        }
        Arrays.sort(keys, Arrays::compareUnsigned);
        return List.of(keys);
    }

    /** Makes a lease (LE-02..LE-05). The proposer has raised the TTL to the least one. */
    public Lease grant(Command.LeaseGrant grant, WriteBatch batch) {
        if (grant.id() == 0) throw EtcdError.LEASE_NOT_FOUND.exception();
        if (grant.ttl() > Lease.MAX_TTL_SECONDS) throw EtcdError.LEASE_TTL_TOO_LARGE.exception();
        if (exists(grant.id())) throw EtcdError.LEASE_EXISTS.exception();
        Lease lease = new Lease(grant.id(), grant.ttl(), 0);
        LeaseCodec.put(lease, batch);
        add(lease);
        return lease;
    }

    /**
     * Notes what is left of each TTL (SE-74); a lease that is gone meanwhile needs no checkpoint.
     */
    public void checkpoint(Command.LeaseCheckpoint command, WriteBatch batch) {
        for (Command.Checkpoint checkpoint : command.checkpoints()) {
            LeaseEntry entry = byId.get(checkpoint.id());
            if (entry == null) continue;
            Lease old = entry.lease;
            entry.lease = new Lease(old.id(), old.ttl(), checkpoint.remainingTtl());
            LeaseCodec.put(entry.lease, batch);
        }
    }

    /** The keys are the caller's to delete in the same command, after this. */
    public void revoke(long id, WriteBatch batch) {
        LeaseCodec.delete(id, batch);
        byId.remove(id);
    }

    private void add(Lease lease) {
        byId.put(lease.id(), new LeaseEntry(lease));
    }

    /**
     * Takes a key from the lease it had and gives it to another one, or to none (SE-78).
     *
     * @param key the array that all versions of the key share in the index
     * @param oldLease 0 for none, as {@code newLease}
     */
    public void reassign(byte[] key, long oldLease, long newLease) {
        if (oldLease == newLease) return;
        if (oldLease != 0 && exists(oldLease)) {
            pendingChanges.add(new KeyChange(oldLease, key, false));
        }
        attach(newLease, key);
    }

    private void attach(long id, byte[] key) {
        if (id != 0) pendingChanges.add(new KeyChange(id, key, true));
    }

    /** Shows what the command did. */
    public void endCommand() {
        if (pendingChanges.isEmpty()) return;
        synchronized (this) {
            pendingChanges.forEach(this::applyChange);
        }
        pendingChanges.clear();
    }

    private void applyChange(KeyChange change) {
        LeaseEntry entry = byId.get(change.id);
        if (entry == null) return; // of a store that was left with keys of no lease
        if (change.attach) entry.keys.add(change.key);
        else entry.keys.remove(change.key);
    }

    private record KeyChange(long id, byte[] key, boolean attach) {}

    private static final class LeaseEntry {
        volatile Lease lease;

        /**
         * By identity: while a key is live, all its versions share one array. Small, for there may
         * be many leases of one key. Guarded by the monitor of the outer object.
         */
        final Set<byte[]> keys = Collections.newSetFromMap(new IdentityHashMap<>(1));

        LeaseEntry(Lease lease) {
            this.lease = lease;
        }
    }
}
