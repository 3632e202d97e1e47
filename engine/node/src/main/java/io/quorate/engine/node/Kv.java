package io.quorate.engine.node;

import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.quorate.engine.node.admission.AdmissionGate;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.maintenance.LocalSpace;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.proposal.Validated;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.v2store.V2StoreReader;

import java.util.concurrent.CompletableFuture;

/** Proposes commands and reads keys; the equivalent of etcd's {@code RaftKV}. Thread-safe. */
public final class Kv {
    private final NodeConfig config;
    private final StateReader state;
    private final LocalRaftState raftState;
    private final RaftInbox inbox;
    private final LocalSpace localSpace;
    private final AdmissionGate admission;

    Kv(
            NodeConfig config,
            StateReader state,
            LocalRaftState raftState,
            RaftInbox inbox,
            LocalSpace localSpace,
            AdmissionGate admission) {
        this.config = config;
        this.state = state;
        this.raftState = raftState;
        this.inbox = inbox;
        this.localSpace = localSpace;
        this.admission = admission;
    }

    /**
     * Proposes a command. The future completes with the result after the command is applied
     * locally, or fails with an {@link EtcdException}:
     *
     * <ul>
     *   <li>the error with which the state machine rejected the command;
     *   <li>NO_SPACE, after the alarm has been raised, or if the only voter's disk is full;
     *   <li>REFUSED, without effect, or OUT_OF_SPACE, with an unknown outcome, if this member is
     *       out of space;
     *   <li>ADMISSION_DENIED, ADMISSION_FAILED, OVERLOADED, TOO_MANY_REQUESTS or REQUEST_TOO_LARGE,
     *       in which case nothing was proposed;
     *   <li>CANCELED if the requester has given up, in which case the command is never applied;
     *   <li>TIMEOUT or STOPPED, in which case the command may still be applied, at most once.
     * </ul>
     *
     * <p>Use {@link Cluster#reconfigure} for membership changes; this method skips the quorum
     * checks.
     *
     * @param caller the issuer, whose permissions are checked when the command is applied
     * @param user the user to report to admission plugins. It differs from the caller's if an API
     *     has authorized its own user and proposes as root
     * @param requester the request that waits for the result
     */
    public CompletableFuture<Result> propose(
            Validated<?> command, Caller caller, String user, Requester requester) {
        return admission.propose(command, caller, user, requester);
    }

    /** Validates a command and proposes it. The future also fails if the command is invalid. */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return ProposalValidator.ifValid(
                command, valid -> propose(valid, caller, caller.user(), Requester.INTERNAL));
    }

    /** Proposes a command without credentials, which suffices while authentication is disabled. */
    public CompletableFuture<Result> propose(Command command) {
        return propose(command, Caller.ANONYMOUS);
    }

    /**
     * Returns a future that completes when the local state includes every write acknowledged before
     * this call, so that a subsequent local read is linearizable. Concurrent calls share one
     * ReadIndex round. Fails with an {@link EtcdException}: TIMEOUT or STOPPED.
     */
    public CompletableFuture<Void> readBarrier() {
        return inbox.readBarrier();
    }

    /** Returns the v3 keys and their history in the local state. */
    public KvReader reader() {
        return state.kv();
    }

    /** Returns the current revision of the local state. */
    public long revision() {
        return state.revision();
    }

    /** Returns the local v2 store, for reads and watches. */
    public V2StoreReader v2Store() {
        return state.v2Store();
    }

    /** Returns the maximum size of an encoded proposal, in bytes. */
    public int maxRequestBytes() {
        return config.get(MAX_REQUEST_BYTES);
    }

    /**
     * Returns whether this member lacks the space to follow its leader. Proposals and read barriers
     * then fail with REFUSED, and watches would go stale.
     */
    public boolean isRefusingClients() {
        return raftState.isRefusingClients();
    }

    /**
     * Calls a listener at each tick while this member {@link #isRefusingClients}.
     *
     * @param listener must neither block nor throw
     * @return removes the listener
     */
    public Runnable whileRefusingClients(Runnable listener) {
        return localSpace.whileRefusingClients(listener);
    }
}
