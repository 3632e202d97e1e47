package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.state.model.EtcdError;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** Transfers leadership to another member, on request or before a graceful shutdown. */
public final class LeadershipTransfer {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long memberId;
    private final Duration timeout;
    private final ReconfigValidator reconfigValidator;
    private final LocalRaftState raftState;
    private final RaftInbox inbox;
    private final LongSupplier nanoTime;

    public LeadershipTransfer(
            long memberId,
            Duration timeout,
            ReconfigValidator reconfigValidator,
            LocalRaftState raftState,
            RaftInbox inbox,
            LongSupplier nanoTime) {
        this.memberId = memberId;
        this.timeout = timeout;
        this.reconfigValidator = reconfigValidator;
        this.raftState = raftState;
        this.inbox = inbox;
        this.nanoTime = nanoTime;
    }

    /** Implements {@code Cluster.moveLeader}. */
    public CompletableFuture<Void> transferTo(long target) {
        if (!isLeader()) {
            return CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
        }
        if (!reconfigValidator.isVoter(target)) {
            return CompletableFuture.failedFuture(EtcdError.BAD_LEADER_TRANSFEREE.exception());
        }
        String localIdHex = Long.toHexString(memberId);
        String transfereeIdHex = Long.toHexString(target);
        LOG.log(
                INFO,
                "leadership transfer starting",
                LogFields.of(
                        "local-member-id",
                        localIdHex,
                        "current-leader-member-id",
                        localIdHex,
                        "transferee-member-id",
                        transfereeIdHex));
        var transfer =
                new PendingLeaderTransfer(
                        target,
                        nanoTime.getAsLong() + timeout.toNanos(),
                        new CompletableFuture<>());
        inbox.postLeaderTransfer(transfer);
        return transfer.future()
                .thenRun(() ->
                        LOG.log(
                                INFO,
                                "leadership transfer finished",
                                LogFields.of(
                                        "local-member-id",
                                        localIdHex,
                                        "old-leader-member-id",
                                        localIdHex,
                                        "new-leader-member-id",
                                        transfereeIdHex)));
    }

    /**
     * Transfers leadership, so that the other members need not wait for an election timeout.
     *
     * @param preferred the voter that leader priority prefers; if there is none, or it is not
     *     connected, the longest-connected voter takes over
     */
    public void transferOnShutdown(Optional<Long> preferred) {
        OptionalLong transferee =
                preferred
                        .filter(id -> reconfigValidator.isConnectedSince(id, nanoTime.getAsLong()))
                        .map(OptionalLong::of)
                        .orElseGet(reconfigValidator::longestConnectedVoter);
        if (!isLeader() || reconfigValidator.hasAtMostOneVoter() || transferee.isEmpty()) {
            return;
        }
        try {
            transferTo(transferee.getAsLong()).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.log(
                    WARNING,
                    "leadership transfer failed",
                    LogFields.of(
                            "local-member-id",
                            Long.toHexString(memberId),
                            "error",
                            String.valueOf(e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isLeader() {
        return raftState.leader() == memberId;
    }
}
