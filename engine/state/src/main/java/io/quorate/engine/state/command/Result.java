package io.quorate.engine.state.command;

import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.v2store.V2Result;

import org.jspecify.annotations.Nullable;

import java.util.List;

/** The result of applying a {@link Command}. */
public sealed interface Result {
    /** Returns the store revision after the command. */
    long revision();

    /**
     * Returns the oldest revision of the deferred ranges in this result, or {@link
     * DeferredRange#NONE} if it has none.
     */
    default long deferredRevision() {
        return DeferredRange.NONE;
    }

    /**
     * The result of a put.
     *
     * @param previous null if it was not requested, is deferred, or the key did not exist
     */
    record Put(long revision, @Nullable KeyValue previous, @Nullable DeferredRange deferred)
            implements OpResult {
        public Put(long revision, @Nullable KeyValue previous) {
            this(revision, previous, null);
        }

        @Override
        public long deferredRevision() {
            return deferred == null ? DeferredRange.NONE : deferred.revision();
        }
    }

    /**
     * The result of a deletion.
     *
     * @param previous empty if it was not requested or is deferred
     */
    record DeleteRange(
            long revision,
            long deletedCount,
            List<KeyValue> previous,
            @Nullable DeferredRange deferred)
            implements OpResult {
        public DeleteRange(long revision, long deletedCount, List<KeyValue> previous) {
            this(revision, deletedCount, previous, null);
        }

        @Override
        public long deferredRevision() {
            return deferred == null ? DeferredRange.NONE : deferred.revision();
        }
    }

    /**
     * The result of a transaction, with one result per operation of the executed branch. The
     * revision of a nested transaction is 0, because etcd leaves its header empty.
     *
     * <p>If no caller waits for it, as on the members that did not propose it, the results are
     * instead a flat list of the outcomes of all nested transactions, in pre-order.
     */
    record Txn(long revision, boolean succeeded, List<OpResult> results) implements OpResult {
        @Override
        public long deferredRevision() {
            long oldest = DeferredRange.NONE;
            for (OpResult result : results) oldest = Math.min(oldest, result.deferredRevision());
            return oldest;
        }
    }

    record Compact(long revision) implements Result {}

    /**
     * The result of a lease grant.
     *
     * @param ttl the granted TTL in seconds
     */
    record LeaseGrant(long revision, long id, long ttl) implements Result {}

    /** The result of a command that returns no data. */
    record Done(long revision) implements Result {}

    /** Whether auth is enabled, and the auth revision. */
    record AuthStatus(long revision, boolean enabled, long authRevision) implements Result {}

    /**
     * The result of a successful authentication, for which a token can be issued.
     *
     * @param authRevision the auth revision to put in the token
     * @param index the log index, which is part of a simple token
     */
    record Authenticated(long revision, long authRevision, long index) implements Result {}

    /** A list of user or role names, sorted by their UTF-8 bytes. */
    record Names(long revision, List<String> names) implements Result {}

    /** The permissions of a role, sorted by key. */
    record Permissions(long revision, List<Permission> permissions) implements Result {}

    /** The alarms that a command activated or deactivated. */
    record Alarms(long revision, List<Alarm> alarms) implements Result {}

    /** The result of a v2 store command, which may be a v2 error. */
    record V2Write(long revision, V2Result result) implements Result {}

    /** The result of an operation in a transaction. */
    sealed interface OpResult extends Result {}

    /** The result of a read in a transaction. */
    record RangeOpResult(RangeResult range) implements OpResult {
        @Override
        public long revision() {
            return range.revision();
        }

        @Override
        public long deferredRevision() {
            return range.deferredRevision();
        }
    }
}
