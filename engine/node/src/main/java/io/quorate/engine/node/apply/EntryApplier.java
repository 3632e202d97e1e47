package io.quorate.engine.node.apply;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.EntryDecoder;
import io.quorate.engine.node.lease.Lessor;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.maintenance.SpaceAlarm;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.LogSubscriber;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.Proposal;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.LogPosition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Applies one committed entry or snapshot at a time to the state machine, notifies the components
 * that follow the state, and completes this member's proposals. The {@link ApplyLoop} decides when,
 * and commits the changes. Confined to the apply thread.
 */
public final class EntryApplier {
    /** The key-values of a larger result are deferred, and read by the proposer's thread. */
    private static final long INLINE_RESULT_BYTES = 4 << 10;

    private final StateWriter state;
    private final EtcdCompatibility compatibility;
    private final LocalRaftState raftState;
    private final PendingProposals proposals;
    private final SpaceAlarm spaceAlarm;
    private final BackendQuota quota;
    private final ApplyObserver observer;
    private final LogSubscriber subscriber;
    private final Lessor lessor;
    private final Authentication authentication;
    private final LongSupplier nanoTime;
    private final List<Completion> completions = new ArrayList<>();

    /**
     * Creates an applier.
     *
     * @param lessor notified of granted and revoked leases before their proposals complete
     * @param authentication notified of token changes and of the applied index
     */
    public EntryApplier(
            StateWriter state,
            LocalRaftState raftState,
            PendingProposals proposals,
            SpaceAlarm spaceAlarm,
            ApplyObserver observer,
            LogSubscriber subscriber,
            Lessor lessor,
            Authentication authentication,
            LongSupplier nanoTime) {
        this.state = state;
        this.compatibility = new EtcdCompatibility(state);
        this.raftState = raftState;
        this.proposals = proposals;
        this.spaceAlarm = spaceAlarm;
        this.quota = spaceAlarm.quota();
        this.observer = observer;
        this.subscriber = subscriber;
        this.lessor = lessor;
        this.authentication = authentication;
        this.nanoTime = nanoTime;
        subscriber.onApplied(state.applied().index(), state.revision());
    }

    /**
     * Applies an entry. Its proposal stays pending until {@link #completeProposals}.
     *
     * @param changes receives a membership change, for Raft
     * @param reclaimSpace makes room for a command before it is applied
     */
    void apply(Entry entry, List<ConfChange> changes, Consumer<Command> reclaimSpace) {
        // A snapshot may already include this entry.
        if (entry.index() <= state.applied().index()) {
            return;
        }
        LogPosition position = new LogPosition(entry.index(), entry.term());
        switch (entry.type()) {
            case NORMAL -> applyRequest(entry, position, reclaimSpace);
            case CONF_CHANGE, CONF_CHANGE_V2 -> {
                CommandCodec.Request request = EntryDecoder.decode(entry, state);
                if (request.hasEffect()) {
                    changes.add(applyConfChange(entry, request.requireCommand(), position));
                } else state.skip(position);
            }
        }
    }

    private void applyRequest(Entry entry, LogPosition position, Consumer<Command> reclaimSpace) {
        Proposal proposal = findProposal(entry.data());
        CommandCodec.Request request =
                proposal != null
                        ? new CommandCodec.Request(proposal.command(), proposal.caller())
                        : EntryDecoder.decode(entry, state);
        if (!request.hasEffect()) {
            state.skip(position);
            return;
        }
        if (EntryDecoder.isIncompatible(entry, request.requireCommand(), state)) {
            state.skipIncompatible(position);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, EtcdError.NOT_CAPABLE.exception()));
            }
            return;
        }
        Command command = effectiveCommand(entry, request, compatibility, proposal != null);
        if (proposal != null && command != request.command() && command instanceof Command.Txn) {
            // The transaction's reads became invalid after validation, and the other members apply
            // it without them. Fail with TIMEOUT, the only error that indicates to the client that
            // the outcome is unknown.
            completions.add(new Completion(proposal, null, EtcdError.TIMEOUT.exception()));
            proposal = null;
        }
        reclaimSpace.accept(command);
        long start = nanoTime.getAsLong();
        boolean withinQuota =
                raftState.isReadReplica() || quota.admits(command, state.uncommittedBytes());
        try {
            long inlineBytes = proposal == null ? 0 : INLINE_RESULT_BYTES;
            long keysBefore = state.uncommittedKeyCount();
            Result result = state.apply(command, request.caller(), position, inlineBytes);
            lessor.onApplied(command);
            authentication.onApplied(command, result);
            observer.onApplied(command, result, nanoTime.getAsLong() - start);
            if (command instanceof Command.LeaseRevoke) {
                observer.onLeaseKeysDeleted(keysBefore - state.uncommittedKeyCount());
            }
            if (!withinQuota) {
                onQuotaExceeded(proposal);
            } else if (proposal != null) {
                completions.add(new Completion(proposal, result, null));
            }
        } catch (EtcdException rejection) {
            observer.onRejected(command, nanoTime.getAsLong() - start);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, rejection));
            }
        }
    }

    /** Returns the pending proposal of this member with this data, or null. */
    private @Nullable Proposal findProposal(byte[] data) {
        try {
            return proposals.find(CommandCodec.requestId(data), data);
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /**
     * Handles a command that exceeded the quota. It was applied, as on every other member, but its
     * caller gets NO_SPACE once the attempt to raise the alarm has finished.
     */
    private void onQuotaExceeded(@Nullable Proposal proposal) {
        observer.onQuotaExceeded(quota.maxBytes());
        spaceAlarm
                .raiseForQuota()
                .whenComplete((raised, thrown) -> {
                    if (proposal != null) {
                        proposals.reject(proposal, EtcdError.NO_SPACE.exception());
                    }
                });
    }

    /**
     * Returns the command as etcd would apply it; see {@link EtcdCompatibility#effectiveCommand}.
     *
     * @throws StorageException.CorruptionException if this release cannot reproduce etcd's
     *     behaviour for the entry
     */
    static Command effectiveCommand(
            Entry entry,
            CommandCodec.Request request,
            EtcdCompatibility compatibility,
            boolean hasLocalCaller) {
        try {
            return compatibility.effectiveCommand(
                    request.requireCommand(), request.caller(), hasLocalCaller);
        } catch (UnsupportedEntryException e) {
            throw EntryDecoder.unsupportedEntryError(entry, e);
        }
    }

    private ConfChange applyConfChange(Entry entry, Command command, LogPosition position) {
        ConfChange change = ConfChangeCodec.decode(entry);
        Proposal proposal = proposals.find(change.id(), entry.data());
        try {
            Result result = state.apply(command, position);
            observer.onMembershipChanged(command);
            if (proposal != null) {
                completions.add(new Completion(proposal, result, null));
            }
            return change;
        } catch (EtcdException rejection) {
            observer.onRejected(change, rejection);
            if (proposal != null) {
                completions.add(new Completion(proposal, null, rejection));
            }
            return change.asNoOp();
        }
    }

    /** Makes the applied position visible to reads. */
    void publishApplied() {
        LogPosition position = state.applied();
        subscriber.onApplied(position.index(), state.revision());
        raftState.setApplied(position);
        authentication.onAppliedIndex(position.index());
    }

    /**
     * Replaces the state store with a snapshot. The snapshot includes all entries applied earlier
     * in this iteration, because Raft never accepts a stale snapshot.
     */
    void installSnapshot(ReceivedSnapshot snapshot) {
        observer.setSnapshotInProgress(true);
        long start = nanoTime.getAsLong();
        state.installSnapshot(snapshot.installer());
        observer.setSnapshotInProgress(false);
        observer.onSnapshotApplied(nanoTime.getAsLong() - start);
        authentication.onSnapshotInstalled();
        publishApplied();
        observer.onSnapshotApplied(state);
    }

    /** Completes the proposals of the entries that were applied since the last call. */
    void completeProposals() {
        completions.forEach(this::complete);
        completions.clear();
    }

    private void complete(Completion completion) {
        if (completion.rejection != null) {
            proposals.reject(completion.proposal, completion.rejection);
        } else if (completion.proposal.command() instanceof Command.Compact(var compact)
                && compact.getPhysical()) {
            // A physical compaction completes when the records are deleted, which may take longer
            // than the request timeout.
            if (!proposals.detach(completion.proposal)) return;
            CompletableFuture<Result> future = completion.proposal.future();
            state.kv()
                    .whenCompacted(compact.getRevision())
                    .whenComplete((done, thrown) -> {
                        if (thrown == null) future.complete(completion.result);
                        else future.completeExceptionally(EtcdError.STOPPED.exception());
                    });
        } else {
            proposals.complete(completion.proposal, requireNonNull(completion.result));
        }
    }

    /** The outcome of a local proposal. Either the result or the rejection is null. */
    private record Completion(
            Proposal proposal, @Nullable Result result, @Nullable EtcdException rejection) {}
}
