package io.quorate.engine.server.compat;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.formats.datadir.V2StoreSnapshot;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.stream.Collectors;

/**
 * The state that etcd 3.5 keeps outside its database: the v2 keys and the authoritative membership.
 * etcd recovers both by replaying its log on a snapshot, and so does this class. Not thread-safe.
 */
public final class EtcdV2State {
    private static final int MAX_LEARNERS = 1;

    private final V2Store store;
    private final Membership membership;

    /**
     * Starts from a snapshot.
     *
     * @throws IllegalArgumentException if the snapshot's membership is malformed
     */
    public EtcdV2State(V2StoreSnapshot snapshot) {
        EtcdMembership initial = EtcdMembership.fromV2Keys(snapshot.clusterNodes());
        this.store = snapshot.store();
        this.membership =
                new Membership(
                        initial.members(),
                        initial.removed().stream()
                                .map(id -> Long.parseUnsignedLong(id, 16))
                                .collect(Collectors.toSet()),
                        initial.version());
    }

    /**
     * Applies the next entry, which etcd must have applied. Ignores v3 requests.
     *
     * @throws IllegalArgumentException if a membership change is malformed
     */
    public void apply(LogEntry entry) {
        WriteBatch discarded = new WriteBatch();
        try {
            // Membership changes consume v2 indexes, which clients can observe.
            switch (decode(entry)) {
                case Command.MemberAdd add -> membership.apply(add, MAX_LEARNERS, discarded);
                case Command.MemberRemove remove -> {
                    membership.apply(remove, discarded);
                    store.recordClusterChange(V2RecordSink.DISCARD);
                }
                case Command.MemberUpdate update -> membership.apply(update, discarded);
                case Command.MemberPromote promote -> membership.apply(promote, discarded);
                case Command.MemberAttributes attributes -> membership.apply(attributes, discarded);
                case Command.ClusterVersion version -> membership.apply(version, discarded);
                case Command.V2Write write -> {
                    store.apply(write.command(), V2RecordSink.DISCARD);
                    return;
                }
                case null, default -> {
                    return;
                }
            }
            store.recordClusterChange(V2RecordSink.DISCARD);
        } catch (EtcdException rejected) {
            // etcd rejected the change too.
        }
    }

    private static @Nullable Command decode(LogEntry entry) {
        EntryType type = EntryType.values()[entry.type()];
        if (type != EntryType.NORMAL) {
            return MembershipChangeCodec.decode(
                    new Entry(entry.term(), entry.index(), type, entry.data()));
        }
        try {
            return entry.data().length == 0 ? null : CommandCodec.decode(entry.data()).command();
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            // A v3 request that only etcd accepts. The database already has its effect.
            return null;
        }
    }

    public V2Store store() {
        return store;
    }

    /**
     * Returns the sorted records that replace the membership buckets of the database.
     *
     * @param database supplies the downgrade record, and the cluster version if the snapshot was
     *     written by {@code etcdutl snapshot restore} and has none
     */
    public Map<Keyspace, Map<byte[], byte[]>> membershipBuckets(ReadView database) {
        return new EtcdMembership(
                        membership.members(),
                        membership.removedIds().stream().map(Long::toHexString).toList(),
                        membership
                                .clusterVersion()
                                .orElseGet(() -> EtcdMembership.fromBuckets(database).version()))
                .toBuckets(database);
    }
}
