package io.quorate.engine.raft;

import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * The settings of a {@link RawNode}.
 *
 * @param id the ID of this member; neither 0 nor a {@link RawNode#APPEND_THREAD local target}
 * @param electionTicks the election timeout, greater than {@code heartbeatTicks}; the actual
 *     timeout is randomized in {@code [electionTicks, 2 * electionTicks)}
 * @param heartbeatTicks the heartbeat interval, at least 1
 * @param storage the stable log
 * @param applied the applied index at a restart; treated as committed even if the stored commit
 *     index is lower
 * @param asyncStorageWrites whether storage work is requested by messages; see {@link Ready}
 * @param maxMessageBytes the maximum size of the entries in one append message; 0 for one entry per
 *     message
 * @param maxCommittedBytesPerReady the maximum size of entries returned for apply but not yet
 *     applied; 0 for {@code maxMessageBytes}
 * @param maxUncommittedBytes the maximum payload of uncommitted proposals; 0 for no limit
 * @param maxInflightMessages the maximum number of append messages in flight to one follower, at
 *     least 1
 * @param maxInflightBytes their maximum payload, at least {@code maxMessageBytes}; 0 for no limit
 * @param checkQuorum whether a leader steps down if no quorum is active for an election timeout,
 *     and followers of an active leader ignore vote requests
 * @param preVote whether to use the pre-vote phase (dissertation §9.6)
 * @param disableProposalForwarding whether followers drop proposals instead of forwarding them
 * @param stepDownOnRemoval whether a leader steps down when it is removed or demoted
 * @param random randomizes the election timeout
 * @param logger receives log messages; not null
 * @param readMode how read indexes are confirmed
 * @param disableConfChangeValidation whether configuration changes are appended unchecked; only for
 *     callers that serialize and validate them
 * @param applyUnstableEntries whether committed entries may be returned for apply in the same
 *     {@link Ready} that persists them. Requires synchronous storage writes and a caller that
 *     persists before it applies. If false, every applied entry is in the local stable log
 * @param reduceMessages whether to omit some messages that etcd-io/raft sends (ADR 28): commit
 *     notices need no response, a repeated probe carries no entries, reads cause no further probes,
 *     and a follower's ReadIndex request counts as its heartbeat response. Heartbeat responses also
 *     carry the applied index (ADR 42). Members with different settings interoperate
 */
public record RaftConfig(
        long id,
        int electionTicks,
        int heartbeatTicks,
        LogStorage storage,
        long applied,
        boolean asyncStorageWrites,
        long maxMessageBytes,
        long maxCommittedBytesPerReady,
        long maxUncommittedBytes,
        int maxInflightMessages,
        long maxInflightBytes,
        boolean checkQuorum,
        boolean preVote,
        boolean disableProposalForwarding,
        boolean stepDownOnRemoval,
        RandomGenerator random,
        RaftLogger logger,
        ReadMode readMode,
        boolean disableConfChangeValidation,
        boolean applyUnstableEntries,
        boolean reduceMessages) {
    /** How the leader confirms its leadership before it serves a read (dissertation §6.4). */
    public enum ReadMode {
        /** A quorum must respond to a heartbeat sent after the read arrived. */
        SAFE,
        /**
         * The leader relies on the lease that check-quorum provides (dissertation §6.4.1). Reads
         * may be stale if clocks drift or a process pauses for longer than an election timeout.
         */
        LEASE_BASED
    }

    public RaftConfig {
        Objects.requireNonNull(storage);
        Objects.requireNonNull(random);
        Objects.requireNonNull(logger);
        Objects.requireNonNull(readMode);
        check(id != 0, "id must not be 0");
        check(!RawNode.isLocalTarget(id), "id must not be that of a local target");
        check(heartbeatTicks > 0, "heartbeatTicks must be greater than 0");
        check(electionTicks > heartbeatTicks, "electionTicks must be greater than heartbeatTicks");
        check(applied >= 0, "applied must not be negative");
        check(maxMessageBytes >= 0, "maxMessageBytes must not be negative");
        check(maxCommittedBytesPerReady >= 0, "maxCommittedBytesPerReady must not be negative");
        check(maxUncommittedBytes >= 0, "maxUncommittedBytes must not be negative");
        check(maxInflightMessages > 0, "maxInflightMessages must be greater than 0");
        check(
                maxInflightBytes == 0 || maxInflightBytes >= maxMessageBytes,
                "maxInflightBytes must be 0 or at least maxMessageBytes");
        check(
                readMode != ReadMode.LEASE_BASED || checkQuorum,
                "lease-based reads need checkQuorum");
        check(
                !(applyUnstableEntries && asyncStorageWrites),
                "applyUnstableEntries cannot be combined with asyncStorageWrites");
        if (maxCommittedBytesPerReady == 0) {
            maxCommittedBytesPerReady = Math.max(1, maxMessageBytes);
        }
    }

    /**
     * Builds a configuration with {@link ReadMode#SAFE}, proposal forwarding, validated
     * configuration changes, apply of stable entries only, and message reduction. Not thread-safe.
     */
    public static final class Builder {
        private final long id;
        private int electionTicks = 10;
        private int heartbeatTicks = 1;
        private long applied;
        private boolean asyncStorageWrites;
        private long maxMessageBytes;
        private long maxCommittedBytesPerReady;
        private long maxUncommittedBytes;
        private int maxInflightMessages = 256;
        private long maxInflightBytes;
        private boolean checkQuorum;
        private boolean preVote;
        private boolean stepDownOnRemoval;
        private RaftLogger logger = RaftLogger.NONE;

        /** Creates a builder for the member with this ID. */
        public Builder(long id) {
            this.id = id;
        }

        /** Sets {@link RaftConfig#electionTicks}; the default is 10. */
        public Builder electionTicks(int value) {
            electionTicks = value;
            return this;
        }

        /** Sets {@link RaftConfig#heartbeatTicks}; the default is 1. */
        public Builder heartbeatTicks(int value) {
            heartbeatTicks = value;
            return this;
        }

        /** Sets {@link RaftConfig#applied}; the default is 0. */
        public Builder applied(long value) {
            applied = value;
            return this;
        }

        /** Sets {@link RaftConfig#asyncStorageWrites}; the default is false. */
        public Builder asyncStorageWrites(boolean value) {
            asyncStorageWrites = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxMessageBytes}; the default is 0. */
        public Builder maxMessageBytes(long value) {
            maxMessageBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxCommittedBytesPerReady}; the default is 0. */
        public Builder maxCommittedBytesPerReady(long value) {
            maxCommittedBytesPerReady = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxUncommittedBytes}; the default is 0. */
        public Builder maxUncommittedBytes(long value) {
            maxUncommittedBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxInflightMessages}; the default is 256. */
        public Builder maxInflightMessages(int value) {
            maxInflightMessages = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxInflightBytes}; the default is 0. */
        public Builder maxInflightBytes(long value) {
            maxInflightBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#checkQuorum}; the default is false. */
        public Builder checkQuorum(boolean value) {
            checkQuorum = value;
            return this;
        }

        /** Sets {@link RaftConfig#preVote}; the default is false. */
        public Builder preVote(boolean value) {
            preVote = value;
            return this;
        }

        /** Sets {@link RaftConfig#stepDownOnRemoval}; the default is false. */
        public Builder stepDownOnRemoval(boolean value) {
            stepDownOnRemoval = value;
            return this;
        }

        /** Sets {@link RaftConfig#logger}; the default is no logging. */
        public Builder logger(RaftLogger value) {
            logger = value;
            return this;
        }

        /**
         * Returns the configuration.
         *
         * @throws IllegalArgumentException if a setting is out of range
         */
        public RaftConfig build(LogStorage storage, RandomGenerator random) {
            return new RaftConfig(
                    id,
                    electionTicks,
                    heartbeatTicks,
                    storage,
                    applied,
                    asyncStorageWrites,
                    maxMessageBytes,
                    maxCommittedBytesPerReady,
                    maxUncommittedBytes,
                    maxInflightMessages,
                    maxInflightBytes,
                    checkQuorum,
                    preVote,
                    /* disableProposalForwarding= */ false,
                    stepDownOnRemoval,
                    random,
                    logger,
                    ReadMode.SAFE,
                    /* disableConfChangeValidation= */ false,
                    /* applyUnstableEntries= */ false,
                    /* reduceMessages= */ true);
        }
    }

    private static void check(boolean condition, String message) {
        if (!condition) throw new IllegalArgumentException(message);
    }
}
