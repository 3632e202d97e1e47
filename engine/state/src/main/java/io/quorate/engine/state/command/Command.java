package io.quorate.engine.state.command;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.LeaseCheckpointRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.v2store.V2Command;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * A command of the replicated state machine. Its effect depends only on the command and the current
 * state. The commands of the KV, Lease and Auth services wrap their request messages. Byte arrays
 * are not copied and must not be modified.
 */
public sealed interface Command
        permits Command.Put,
                Command.DeleteRange,
                Command.Txn,
                Command.Compact,
                Command.BeginRestore,
                Command.CompleteRestore,
                Command.LeaseGrant,
                Command.LeaseRevoke,
                Command.LeaseCheckpoint,
                Command.MemberAdd,
                Command.MemberRemove,
                Command.MemberUpdate,
                Command.MemberPromote,
                Command.MemberAttributes,
                Command.ClusterVersion,
                Command.RaiseAlarm,
                Command.ClearAlarm,
                Command.Downgrade,
                Command.V2Write,
                AuthCommand {
    /** Sets the value of one key. */
    record Put(PutRequest request) implements Command, Op {
        /** Creates a put that attaches the key to a lease, or to none if it is 0. */
        public Put(byte[] key, byte[] value, long lease) {
            this(
                    PutRequest.newBuilder()
                            .setKey(ZeroCopyBytes.of(key))
                            .setValue(ZeroCopyBytes.of(value))
                            .setLease(lease)
                            .build());
        }

        public byte[] key() {
            return ZeroCopyBytes.of(request.getKey());
        }
    }

    /** Deletes a key or a range of keys. The range end is interpreted as in {@link RangeQuery}. */
    record DeleteRange(DeleteRangeRequest request) implements Command, Op {
        public DeleteRange(byte[] key, byte[] rangeEnd) {
            this(
                    DeleteRangeRequest.newBuilder()
                            .setKey(ZeroCopyBytes.of(key))
                            .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                            .build());
        }

        public byte[] key() {
            return ZeroCopyBytes.of(request.getKey());
        }

        public byte[] rangeEnd() {
            return ZeroCopyBytes.of(request.getRangeEnd());
        }
    }

    /**
     * Runs the {@code success} operations if all compares hold, and the {@code failure} operations
     * otherwise. It wraps the elements of a {@link TxnRequest} instead of the request, so that the
     * lists of a huge log entry can parse them on access.
     */
    record Txn(List<Compare> compares, List<Op> success, List<Op> failure) implements Command, Op {
        public Txn(TxnRequest request) {
            this(
                    request.getCompareList(),
                    ops(request.getSuccessList()),
                    ops(request.getFailureList()));
        }

        private static List<Op> ops(List<RequestOp> requests) {
            List<Op> ops = new ArrayList<>(requests.size());
            for (RequestOp request : requests) ops.add(Op.of(request));
            return ops;
        }

        /**
         * Returns whether this transaction only releases a lock: it deletes one key that is named
         * after a lease, if that key has a given create revision.
         */
        public boolean releasesLock() {
            return compares.size() == 1
                    && failure.isEmpty()
                    && success.size() == 1
                    && success.getFirst() instanceof DeleteRange delete
                    && LockReleases.matches(compares.getFirst(), delete.request());
        }

        /** Returns the operations that run for an outcome of the compares. */
        public List<Op> branch(boolean succeeded) {
            return succeeded ? success : failure;
        }
    }

    /**
     * Discards the history before a revision. The state machine ignores {@code physical}; the
     * caller implements it by waiting until the records are deleted.
     */
    record Compact(CompactionRequest request) implements Command {
        public Compact(long revision, boolean physical) {
            this(
                    CompactionRequest.newBuilder()
                            .setRevision(revision)
                            .setPhysical(physical)
                            .build());
        }
    }

    /**
     * Marks the state as restored, so that it awaits a {@link CompleteRestore}. A forced start
     * appends this command to its own log; it is never proposed.
     */
    record BeginRestore() implements Command {}

    /**
     * Makes clients notice that the state has gone back in time (ADR 57). Raises the revision and
     * the v2 index, discards the history before them, makes all leases non-renewable, and ends all
     * JWTs.
     *
     * @param revision the new revision. Unless it is higher than the current one, the command has
     *     no effect, or raises the revision by 1 if a restore is pending
     * @param v2Index the new index of the v2 store; ignored unless it is higher than the current
     *     one
     * @param timeMillis the proposer's time, in milliseconds since the epoch, or 0 to keep the JWTs
     */
    record CompleteRestore(long revision, long v2Index, long timeMillis) implements Command {
        /** The highest revision or v2 index that may be proposed. It leaves room for any writes. */
        public static final long MAX_REVISION = 1L << 62;
    }

    /**
     * Creates a lease. The proposer has chosen an ID if the client did not, and has raised the TTL,
     * in seconds, to the minimum.
     */
    record LeaseGrant(LeaseGrantRequest request) implements Command {
        public LeaseGrant(long id, long ttl) {
            this(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build());
        }
    }

    /** Removes a revoked or expired lease and deletes its keys. */
    record LeaseRevoke(LeaseRevokeRequest request) implements Command {
        public LeaseRevoke(long id) {
            this(LeaseRevokeRequest.newBuilder().setID(id).build());
        }
    }

    /** Persists the remaining TTLs of leases, in seconds. 0 clears an earlier checkpoint. */
    record LeaseCheckpoint(LeaseCheckpointRequest request) implements Command {
        public LeaseCheckpoint(List<io.quorate.api.proto.LeaseCheckpoint> checkpoints) {
            this(LeaseCheckpointRequest.newBuilder().addAllCheckpoints(checkpoints).build());
        }
    }

    /** Adds a member. Its ID and peer URLs must not be in use. */
    record MemberAdd(Member member) implements Command {}

    /** Removes a member. Its ID can never be used again. */
    record MemberRemove(long id) implements Command {}

    /** Replaces the peer URLs of a member, and leaves its other attributes unchanged. */
    record MemberUpdate(long id, List<String> peerUrls) implements Command {}

    /** Promotes a learner to a voting member. */
    record MemberPromote(long id) implements Command {}

    /** Sets the name and client URLs that a member publishes at startup. */
    record MemberAttributes(long id, String name, List<String> clientUrls) implements Command {}

    /**
     * Sets the cluster version, which all members support.
     *
     * @param version such as {@code 3.7.0}
     * @param protocolVersion the cluster protocol version to set as well, if any
     */
    record ClusterVersion(String version, OptionalInt protocolVersion) implements Command {
        /** Creates a command that leaves the cluster protocol version unchanged. */
        public ClusterVersion(String version) {
            this(version, OptionalInt.empty());
        }
    }

    /** Activates an alarm. */
    record RaiseAlarm(Alarm alarm) implements Command {}

    /** Deactivates the alarm with exactly this member ID and type. */
    record ClearAlarm(Alarm alarm) implements Command {}

    /** Starts or ends a downgrade. */
    record Downgrade(DowngradeInfo info) implements Command {}

    /** Modifies the v2 store, which is separate from the v3 keys. */
    record V2Write(V2Command command) implements Command {}

    /** An operation in a transaction. */
    sealed interface Op {
        /** Wraps the request in an operation. */
        static Op of(RequestOp op) {
            return switch (op.getRequestCase()) {
                case REQUEST_RANGE -> new RangeOp(new RangeQuery(op.getRequestRange()));
                case REQUEST_PUT -> new Put(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> new DeleteRange(op.getRequestDeleteRange());
                case REQUEST_TXN -> new Txn(op.getRequestTxn());
                case REQUEST_NOT_SET -> new EmptyOp();
            };
        }
    }

    /** A read in a transaction. */
    record RangeOp(RangeQuery query) implements Op {}

    /** An operation with no request set. Validation rejects it, so it is never proposed. */
    record EmptyOp() implements Op {}
}
