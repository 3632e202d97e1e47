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
 * The leases and the keys attached to each. A key's lease is recorded in its {@link IndexEntry} and
 * its stored record; the key sets here are the reverse index.
 *
 * <p>The apply thread writes, and any thread reads. The attachments and detachments of a command
 * become visible atomically when the command ends.
 */
public final class LeaseStore {
    private final Map<Long, LeaseEntry> leasesById = new ConcurrentHashMap<>();

    /** The attachments and detachments of the current command, in order. */
    private final List<AttachmentChange> pendingChanges = new ArrayList<>();

    private LeaseStore() {}

    /** Loads the leases from a view, and their attached keys from the index. */
    public static LeaseStore load(ReadView view, KeyIndex index) {
        LeaseStore leases = new LeaseStore();
        try (Cursor cursor = view.cursor(Keyspaces.LEASE, null, null, false)) {
            while (cursor.next()) leases.add(LeaseCodec.decode(cursor.key(), cursor.value()));
        }
        if (!leases.leasesById.isEmpty()) leases.attachIndexedKeys(index);
        return leases;
    }

    private void attachIndexedKeys(KeyIndex index) {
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
        return leasesById.containsKey(id);
    }

    public Optional<Lease> get(long id) {
        return Optional.ofNullable(leasesById.get(id)).map(entry -> entry.lease);
    }

    public List<Lease> all() {
        List<Lease> leases = new ArrayList<>(leasesById.size());
        leasesById.values().forEach(entry -> leases.add(entry.lease));
        return leases;
    }

    /**
     * Returns the keys attached to a lease in ascending order, or an empty list if the lease does
     * not exist.
     */
    public List<byte[]> keys(long id) {
        LeaseEntry entry = leasesById.get(id);
        if (entry == null) return List.of();
        byte[][] keys;
        synchronized (this) {
            keys = entry.keys.toArray(byte[][]::new);
        }
        Arrays.sort(keys, Arrays::compareUnsigned);
        return List.of(keys);
    }

    /** Creates a lease. The proposer has already enforced the minimum TTL. */
    public Lease grant(Command.LeaseGrant grant, WriteBatch batch) {
        if (grant.id() == 0) throw EtcdError.LEASE_NOT_FOUND.exception();
        if (grant.ttl() > Lease.MAX_TTL_SECONDS) throw EtcdError.LEASE_TTL_TOO_LARGE.exception();
        if (exists(grant.id())) throw EtcdError.LEASE_EXISTS.exception();
        Lease lease = new Lease(grant.id(), grant.ttl(), 0);
        LeaseCodec.put(lease, batch);
        add(lease);
        return lease;
    }

    /** Persists the remaining TTLs. Leases that no longer exist are skipped. */
    public void checkpoint(Command.LeaseCheckpoint command, WriteBatch batch) {
        for (Command.Checkpoint checkpoint : command.checkpoints()) {
            LeaseEntry entry = leasesById.get(checkpoint.id());
            if (entry == null) continue;
            Lease oldLease = entry.lease;
            entry.lease = new Lease(oldLease.id(), oldLease.ttl(), checkpoint.remainingTtl());
            LeaseCodec.put(entry.lease, batch);
        }
    }

    /** Removes a lease. The caller must then delete its keys as part of the same command. */
    public void revoke(long id, WriteBatch batch) {
        LeaseCodec.delete(id, batch);
        leasesById.remove(id);
    }

    private void add(Lease lease) {
        leasesById.put(lease.id(), new LeaseEntry(lease));
    }

    /**
     * Moves a key from one lease to another. A lease ID of 0 means no lease.
     *
     * @param key the array that all versions of the key share in the index
     */
    public void reassign(byte[] key, long oldLease, long newLease) {
        if (oldLease == newLease) return;
        if (oldLease != 0 && exists(oldLease)) {
            pendingChanges.add(new AttachmentChange(oldLease, key, false));
        }
        attach(newLease, key);
    }

    private void attach(long id, byte[] key) {
        if (id != 0) pendingChanges.add(new AttachmentChange(id, key, true));
    }

    /** Publishes the attachments and detachments of the current command. */
    public void endCommand() {
        if (pendingChanges.isEmpty()) return;
        synchronized (this) {
            pendingChanges.forEach(this::applyChange);
        }
        pendingChanges.clear();
    }

    private void applyChange(AttachmentChange change) {
        LeaseEntry entry = leasesById.get(change.id);
        if (entry == null) return; // ignore a stored key whose lease does not exist
        if (change.attach) entry.keys.add(change.key);
        else entry.keys.remove(change.key);
    }

    private record AttachmentChange(long id, byte[] key, boolean attach) {}

    private static final class LeaseEntry {
        volatile Lease lease;

        /**
         * Compared by identity, because all versions of a live key share one array. The initial
         * capacity is small, because there may be many leases with a single key. Guarded by the
         * enclosing instance.
         */
        final Set<byte[]> keys = Collections.newSetFromMap(new IdentityHashMap<>(1));

        LeaseEntry(Lease lease) {
            this.lease = lease;
        }
    }
}
