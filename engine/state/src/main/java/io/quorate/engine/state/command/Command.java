package io.quorate.engine.state.command;

import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.v2store.V2Command;

import java.util.List;
import java.util.OptionalInt;

/**
 * A command of the replicated state machine. Its effect depends only on the command and the current
 * state. Byte arrays are not copied and must not be modified.
 */
public sealed interface Command
        permits Command.Put,
                Command.DeleteRange,
                Command.Txn,
                Command.Compact,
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
    /** Sets the value of one key. The fields are those of etcd's {@code PutRequest}. */
    record Put(
            byte[] key,
            byte[] value,
            long lease,
            boolean prevKv,
            boolean ignoreValue,
            boolean ignoreLease)
            implements Command {}

    /**
     * Deletes a key or a range of keys. {@code rangeEnd} is interpreted as in {@link RangeQuery}.
     */
    record DeleteRange(byte[] key, byte[] rangeEnd, boolean prevKv) implements Command {}

    /**
     * Runs the {@code success} operations if all compares hold, and the {@code failure} operations
     * otherwise.
     */
    record Txn(List<Compare> compares, List<Op> success, List<Op> failure) implements Command {
        /** Returns the operations that run for an outcome of the compares. */
        public List<Op> branch(boolean succeeded) {
            return succeeded ? success : failure;
        }
    }

    /**
     * Discards the history before a revision. The state machine ignores {@code physical}; the
     * caller implements it by waiting for {@link StateMachine#whenCompacted}.
     */
    record Compact(long revision, boolean physical) implements Command {}

    /**
     * Creates a lease.
     *
     * @param id must not be 0; the proposer chooses an ID if the client did not
     * @param ttl the TTL in seconds, which the proposer has raised to the minimum TTL if necessary
     */
    record LeaseGrant(long id, long ttl) implements Command {}

    /** Removes a revoked or expired lease and deletes its keys. */
    record LeaseRevoke(long id) implements Command {}

    /** Persists the remaining TTLs of leases. */
    record LeaseCheckpoint(List<Checkpoint> checkpoints) implements Command {}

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

    /**
     * The remaining TTL of a lease.
     *
     * @param remainingTtl in seconds; 0 clears an earlier checkpoint
     */
    record Checkpoint(long id, long remainingTtl) {}

    /** An operation in a transaction. */
    sealed interface Op {}

    record RangeOp(RangeQuery query) implements Op {}

    record PutOp(Put put) implements Op {}

    record DeleteRangeOp(DeleteRange delete) implements Op {}

    record TxnOp(Txn txn) implements Op {}

    /**
     * An operation with no request set. {@link RequestValidator} rejects it, so it is never
     * proposed.
     */
    record EmptyOp() implements Op {}

    /**
     * A transaction's condition on one key or on all keys of a range.
     *
     * @param numericValue the operand for the targets VERSION, CREATE, MOD and LEASE
     * @param value the operand for the target VALUE
     */
    record Compare(
            byte[] key,
            byte[] rangeEnd,
            Target target,
            CompareResult result,
            long numericValue,
            byte[] value) {}

    /** The field that a compare tests. The ordinals are the protobuf enum numbers. */
    enum Target {
        VERSION,
        CREATE,
        MOD,
        VALUE,
        LEASE
    }

    /** The comparison operator. The ordinals are the protobuf enum numbers. */
    enum CompareResult {
        EQUAL,
        GREATER,
        LESS,
        NOT_EQUAL
    }
}
