package io.quorate.engine.node.proposal;

import static io.quorate.engine.node.raft.Proposal.ANY_TERM;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.SelfServiceCodec;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.maintenance.SpaceAlarm;
import io.quorate.engine.node.maintenance.StateMemoryLimit;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.Proposal;
import io.quorate.engine.node.raft.ProposalRetries;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/**
 * Admits commands to the Raft loop. A command is rejected without being proposed if the member is
 * stopping, {@link ProposalValidator} rejects it, the disk is full, the quota or the memory for
 * state is exceeded, the backlog is too long, or the command is too large. Otherwise it is passed
 * to the {@link ProposalSubmitter}.
 *
 * <p>Thread-safe. Unless a proposal waits, all work is done on the caller's thread, without locks.
 * Only a put that keeps its value reads the key index, and so waits while a snapshot is installed.
 */
public final class Proposer {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** Maximum number of entries that are committed but not yet applied. */
    private static final long MAX_APPLY_BACKLOG = 5000;

    private static final int MAX_ALARMS = 1024;

    private final LocalRaftState raftState;
    private final StateReader state;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final DiskSpaceMonitor diskMonitor;
    private final RaftInbox inbox;
    private final ProposalSubmitter submitter;
    private final IntFunction<CompletableFuture<Void>> whenProtocolSupported;
    private final SpaceAlarm spaceAlarm;
    private final Set<String> loggedIncompatibilities = ConcurrentHashMap.newKeySet();

    /**
     * Creates a proposer.
     *
     * @param whenProtocolSupported raises the cluster to a protocol version that a command needs.
     *     Stages that depend on its result may block
     */
    public Proposer(
            StateReader state,
            LocalRaftState raftState,
            BackendQuota quota,
            StateMemoryLimit stateMemory,
            DiskSpaceMonitor diskMonitor,
            RaftInbox inbox,
            ProposalSubmitter submitter,
            IntFunction<CompletableFuture<Void>> whenProtocolSupported) {
        this.state = state;
        this.raftState = raftState;
        this.quota = quota;
        this.stateMemory = stateMemory;
        this.diskMonitor = diskMonitor;
        this.inbox = inbox;
        this.submitter = submitter;
        this.whenProtocolSupported = whenProtocolSupported;
        this.spaceAlarm =
                new SpaceAlarm(state, raftState, quota, stateMemory, this::proposeIdempotent);
    }

    /** Returns this member's NOSPACE alarm, which is proposed through this proposer. */
    public SpaceAlarm spaceAlarm() {
        return spaceAlarm;
    }

    /** Proposes a command without credentials. */
    public CompletableFuture<Result> propose(Command command) {
        return propose(command, Caller.ANONYMOUS);
    }

    /** Validates a command, and proposes it on behalf of a caller. */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return ProposalValidator.ifValid(
                command, valid -> propose(valid, caller, Requester.INTERNAL));
    }

    /**
     * Proposes a command on behalf of a caller; see {@code Kv.propose} for the possible errors.
     *
     * @param requester the request that waits for the result
     */
    public CompletableFuture<Result> propose(
            Validated<?> command, Caller caller, Requester requester) {
        return propose(new Proposal(command.command(), caller, ANY_TERM, false, requester));
    }

    /**
     * Proposes a command with root permissions. Fails with NOT_LEADER unless this member is the
     * leader of the given term.
     */
    public CompletableFuture<Result> propose(Command command, long term) {
        return propose(command, term, Requester.INTERNAL);
    }

    /** Like {@link #propose(Command, long)}, for a requester that can cancel the proposal. */
    public CompletableFuture<Result> propose(Command command, long term, Requester requester) {
        return ProposalValidator.ifValid(
                command,
                valid ->
                        propose(
                                new Proposal(
                                        valid.command(),
                                        state.auth().root(),
                                        term,
                                        false,
                                        requester)));
    }

    /**
     * Proposes an internal command that is safe to apply more than once. It is resubmitted if it
     * may have been lost; see {@link ProposalRetries}.
     */
    public CompletableFuture<Result> proposeIdempotent(Command command) {
        return ProposalValidator.ifValid(
                command,
                valid ->
                        propose(
                                new Proposal(
                                        valid.command(),
                                        Caller.ANONYMOUS,
                                        ANY_TERM,
                                        true,
                                        Requester.INTERNAL)));
    }

    private CompletableFuture<Result> propose(Proposal proposal) {
        if (inbox.isStopping()) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
        }
        Command command = proposal.command();
        if ((proposal.caller().isExternal() || command instanceof AuthCommand.ExternalLogin)
                && state.protocol().isEtcdCompatible()) {
            return CompletableFuture.failedFuture(EtcdError.EXTERNAL_USERS_UNSUPPORTED.exception());
        }
        int requiredProtocol = SelfServiceCodec.requiredProtocol(command);
        if (requiredProtocol > state.protocol().version()) {
            return whenProtocolSupported
                    .apply(requiredProtocol)
                    .thenCompose(_ -> propose(proposal));
        }
        if (!proposal.idempotent() && raftState.isRefusingClients()) {
            return CompletableFuture.failedFuture(EtcdError.REFUSED.exception());
        }
        if (!diskMonitor.admits(command)
                || (proposal.term() == ANY_TERM && wouldWaitForDiskSpace(command))) {
            return rejectLocally();
        }
        if (!StateMemoryLimit.admitsUnderAlarms(
                command, state.alarms(), state.auth().memoryBytes())) {
            return CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception());
        }
        // This can block on a snapshot installation, and a retry runs on the Raft loop.
        long cost = state.kv().quotaCost(command);
        return admitAndPost(proposal, cost, /* caughtUp= */ false);
    }

    /**
     * Posts a valid command if the state has room for it. A member that lags may not have applied a
     * compaction yet, so it catches up and checks again before it raises the alarm.
     */
    private CompletableFuture<Result> admitAndPost(
            Proposal proposal, long quotaCost, boolean caughtUp) {
        Command command = proposal.command();
        boolean compacting = state.kv().hasCompactedHistory();
        boolean fitsQuota = quota.admits(quotaCost, 0);
        if (!fitsQuota || !stateMemory.admits(command)) {
            if (fitsQuota ? spaceAlarm.isMemoryLimitLocal() : raftState.isReadReplica()) {
                return rejectLocally();
            }
            if (fitsQuota && compacting) {
                return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
            }
            if (caughtUp || spaceAlarm.isActive()) {
                return rejectAfter(
                        fitsQuota ? spaceAlarm.raiseForMemory() : spaceAlarm.raiseForQuota());
            }
            return inbox.readBarrier().thenCompose(_ -> admitAndPost(proposal, quotaCost, true));
        }
        if (isExcessAlarm(command)) {
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        if (!ProposalSubmitter.hasPriority(command)
                && raftState.applyBacklog() > MAX_APPLY_BACKLOG) {
            return CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        return state.protocol().isEtcdCompatible()
                ? postInMixedCluster(proposal)
                : submitter.submit(proposal, EtcdCompatibility.needsNativeMode(command));
    }

    /** Sends the client to another member, unless none can accept the command either. */
    private CompletableFuture<Result> rejectLocally() {
        boolean clusterWide = raftState.isSoleVoter() || spaceAlarm.isActiveForAnyMember();
        return CompletableFuture.failedFuture(
                (clusterWide ? EtcdError.NO_SPACE : EtcdError.REFUSED).exception());
    }

    private boolean wouldWaitForDiskSpace(Command command) {
        OptionalLong bufferBytes = diskMonitor.stateBufferBytes();
        return bufferBytes.isPresent()
                && !DeletionLimit.admits(command, state, bufferBytes.getAsLong());
    }

    /** Fails with NO_SPACE once the attempt to raise the alarm has finished. */
    private static CompletableFuture<Result> rejectAfter(CompletableFuture<?> alarm) {
        return alarm.handle((raised, thrown) -> {
            throw EtcdError.NO_SPACE.exception();
        });
    }

    /** Clients can raise alarms of any type for any member ID, and each of them is stored. */
    private boolean isExcessAlarm(Command command) {
        if (!(command instanceof Command.RaiseAlarm(Alarm alarm))) return false;
        boolean isGenuine =
                (alarm.type() == Alarm.NOSPACE || alarm.type() == Alarm.CORRUPT)
                        && state.membership().members().stream()
                                .anyMatch(member -> member.id() == alarm.memberId());
        return !isGenuine && state.alarms().size() >= MAX_ALARMS;
    }

    /** Posts a command, unless etcd members would apply it differently or not at all. */
    private CompletableFuture<Result> postInMixedCluster(Proposal proposal) {
        var compatibility = new EtcdCompatibility(state);
        Optional<String> incompatibility =
                compatibility.findIncompatibility(proposal.command(), proposal.caller());
        if (incompatibility.isPresent()) {
            if (loggedIncompatibilities.add(incompatibility.get())) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "rejecting a request type that is incompatible with etcd members",
                        LogFields.of("request", incompatibility.get()));
            }
            return CompletableFuture.failedFuture(EtcdError.NOT_CAPABLE.exception());
        }
        try {
            proposal.setCaller(
                    compatibility.checkBeforeProposal(proposal.command(), proposal.caller()));
            return submitter.submit(proposal, /* nativeOnly= */ false);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
