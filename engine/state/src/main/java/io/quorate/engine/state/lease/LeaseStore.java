package io.quorate.engine.state.lease;

import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.LeaseCheckpointRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.RecordCache;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The leases and the keys attached to each. A key's lease is recorded in its {@link IndexEntry} and
 * its stored record. The reverse index is a second {@link KeyIndex}, whose keys are a lease ID
 * followed by an attached key.
 *
 * <p>The apply thread writes, and any thread reads. The attachments and detachments of a command
 * become visible atomically when the command ends.
 */
public final class LeaseStore {
    /** The heap used per lease: about 110 bytes here, and the rest by the leader's timers. */
    private static final int LEASE_BYTES = 320;

    private final Map<Long, Lease> leasesById = new ConcurrentHashMap<>();
    private KeyIndex attachments = new KeyIndex(new RecordCache(0));
    private volatile KeyIndex.Node publishedAttachments = attachments.freeze();

    /**
     * Replaces the leases with those in a view, and their attached keys with those in the index.
     * Meanwhile, readers see some of the old leases, some of the new ones, and all that are both.
     */
    public void load(ReadView view, KeyIndex index) {
        leasesById.keySet().removeIf(id -> view.get(Keyspaces.LEASE, LeaseCodec.key(id)) == null);
        try (Cursor cursor = view.cursor(Keyspaces.LEASE, null, null, false)) {
            while (cursor.next()) add(LeaseCodec.decode(cursor.key(), cursor.value()));
        }
        attachments = new KeyIndex(new RecordCache(0));
        if (!leasesById.isEmpty()) {
            KeyIndex.ascend(
                    index.root(),
                    null,
                    null,
                    newest -> {
                        reassign(newest.key, 0, newest.lease());
                        return true;
                    });
        }
        endCommand();
    }

    public boolean exists(long id) {
        return leasesById.containsKey(id);
    }

    public Optional<Lease> get(long id) {
        return Optional.ofNullable(leasesById.get(id));
    }

    public int count() {
        return leasesById.size();
    }

    public List<Lease> all() {
        return new ArrayList<>(leasesById.values());
    }

    /**
     * Returns the keys attached to a lease in ascending order, or an empty list if the lease does
     * not exist.
     *
     * <p>The list is an immutable view as of the last completed command. It decodes keys on access,
     * so iterating over it needs constant memory; {@code size} and {@code get} take logarithmic
     * time. It keeps that state of the reverse index on the heap.
     */
    public List<byte[]> keys(long id) {
        KeyIndex.Node root = publishedAttachments;
        return exists(id) ? new AttachedKeys(root, id) : List.of();
    }

    /**
     * Returns an upper bound on the heap used by the leases and the reverse index, in bytes. The
     * index counts twice: one command can copy all its leaves while the old root is still
     * published.
     */
    public long memoryBytes() {
        return (long) LEASE_BYTES * leasesById.size() + 2 * publishedAttachments.heapBytes();
    }

    /** Creates a lease. The proposer has already enforced the minimum TTL. */
    public Lease grant(LeaseGrantRequest grant, WriteBatch batch) {
        if (grant.getID() == 0) throw EtcdError.LEASE_NOT_FOUND.exception();
        if (grant.getTTL() > Lease.MAX_TTL_SECONDS) throw EtcdError.LEASE_TTL_TOO_LARGE.exception();
        if (exists(grant.getID())) throw EtcdError.LEASE_EXISTS.exception();
        Lease lease = new Lease(grant.getID(), grant.getTTL(), 0);
        LeaseCodec.put(lease, batch);
        add(lease);
        return lease;
    }

    /** Persists the remaining TTLs. Leases that no longer exist are skipped. */
    public void checkpoint(LeaseCheckpointRequest request, WriteBatch batch) {
        for (LeaseCheckpoint checkpoint : request.getCheckpointsList()) {
            Lease oldLease = leasesById.get(checkpoint.getID());
            if (oldLease == null) continue;
            Lease lease =
                    new Lease(
                            oldLease.id(),
                            oldLease.ttl(),
                            checkpoint.getRemainingTTL(),
                            oldLease.renewable());
            LeaseCodec.put(lease, batch);
            add(lease);
        }
    }

    /** Removes the checkpoint of a lease, if it has one. */
    public void clearCheckpoint(Lease oldLease, WriteBatch batch) {
        if (oldLease.remainingTtl() == 0) return;
        Lease lease = oldLease.withoutCheckpoint();
        LeaseCodec.put(lease, batch);
        add(lease);
    }

    /** Makes a lease non-renewable. */
    public void endRenewals(Lease oldLease, WriteBatch batch) {
        var lease =
                new Lease(
                        oldLease.id(),
                        oldLease.ttl(),
                        oldLease.remainingTtl(),
                        /* renewable= */ false);
        LeaseCodec.put(lease, batch);
        add(lease);
    }

    /** Removes a lease. The caller must then delete its keys as part of the same command. */
    public void revoke(long id, WriteBatch batch) {
        LeaseCodec.delete(id, batch);
        leasesById.remove(id);
    }

    private void add(Lease lease) {
        leasesById.put(lease.id(), lease);
    }

    /** Moves a key from one lease to another. A lease ID of 0 means no lease. */
    public void reassign(byte[] key, long oldLease, long newLease) {
        if (oldLease == newLease) return;
        if (oldLease != 0) attachments.remove(AttachedKeys.indexKey(oldLease, key));
        // Ignore a stored key whose lease does not exist.
        if (newLease == 0 || !exists(newLease)) return;
        byte[] indexKey = AttachedKeys.indexKey(newLease, key);
        // Only the key matters, so use the version with the shortest encoding.
        attachments.put(indexKey, absent -> IndexEntry.put(indexKey, 0, 0, 0, 1, 0, 0, null));
    }

    /** Publishes the attachments and detachments of the current command. */
    public void endCommand() {
        publishedAttachments = attachments.freeze();
    }
}
