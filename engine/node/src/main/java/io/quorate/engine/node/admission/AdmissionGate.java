package io.quorate.engine.node.admission;

import io.quorate.engine.node.proposal.Validated;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.CommandAuthorizer;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.AdmissionRequest.Keyspace;
import io.quorate.spi.admission.Write;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The one path from the client APIs to the proposer. If admission plugins are enabled, a command
 * that changes keys is authorized, reviewed and only then proposed. Thread-safe.
 *
 * <p>The apply loop still makes the binding authorization decision. The earlier check keeps a
 * caller without permission from reaching a plugin or learning its verdict. It uses the local
 * state, which may be stale, so it is repeated after a read barrier before any request is refused.
 */
public final class AdmissionGate {
    /** Receives the commands that are admitted. */
    public interface Sink {
        CompletableFuture<Result> propose(Validated<?> command, Caller caller, Requester requester);
    }

    private final StateReader state;
    private final EtcdMemberDetector etcdMembers;
    private final Supplier<CompletableFuture<Void>> readBarrier;
    private final Sink proposer;
    private volatile @Nullable AdmissionChain chain;

    /** Creates a gate that passes on every command until it is {@linkplain #enable enabled}. */
    public AdmissionGate(
            StateReader state,
            EtcdMemberDetector etcdMembers,
            Supplier<CompletableFuture<Void>> readBarrier,
            Sink proposer) {
        this.state = state;
        this.etcdMembers = etcdMembers;
        this.readBarrier = readBarrier;
        this.proposer = proposer;
    }

    /** Submits later writes to plugins. Call this before the member serves clients. */
    public void enable(AdmissionChain plugins) {
        chain = plugins;
    }

    /** Called at each Raft tick. */
    public void tick() {
        if (chain != null) etcdMembers.tick();
    }

    /**
     * Proposes a command if the plugins accept it. The future fails with ADMISSION_DENIED or
     * ADMISSION_FAILED if they do not or if a member runs etcd. See {@code Kv.propose} for the
     * parameters and the other errors.
     */
    public CompletableFuture<Result> propose(
            Validated<?> valid, Caller caller, String user, Requester requester) {
        AdmissionChain plugins = chain;
        if (plugins == null) return proposer.propose(valid, caller, requester);
        Command command = valid.command();
        List<Write> writes = Writes.of(command);
        if (writes.isEmpty()) return proposer.propose(valid, caller, requester);
        return authorize(command, caller)
                .thenRun(this::requireNoEtcdMember)
                .thenCompose(_ ->
                        plugins.review(request(command, caller, user, writes))
                                .exceptionallyCompose(refusal -> refuse(command, caller, refusal)))
                .thenCompose(_ -> proposer.propose(valid, caller, requester));
    }

    private AdmissionRequest request(
            Command command, Caller caller, String user, List<Write> writes) {
        if (command instanceof Command.V2Write) {
            return new AdmissionRequest(Keyspace.V2, user, List.of(), writes);
        }
        List<String> roles = user.equals(caller.user()) ? state.auth().rolesOf(caller) : List.of();
        return new AdmissionRequest(Keyspace.V3, user, roles, writes);
    }

    private CompletableFuture<Void> authorize(Command command, Caller caller) {
        try {
            requirePermission(command, caller);
            return CompletableFuture.allOf();
        } catch (EtcdException possiblyStale) {
            return authorizeLinearizably(command, caller);
        }
    }

    /** Fails with the plugin's refusal, unless the caller has lost the permission to learn it. */
    private CompletableFuture<Void> refuse(Command command, Caller caller, Throwable refusal) {
        return authorizeLinearizably(command, caller)
                .thenCompose(_ -> CompletableFuture.failedFuture(refusal));
    }

    /** Leaves the event loop that completes the barrier, because a transaction may be large. */
    private CompletableFuture<Void> authorizeLinearizably(Command command, Caller caller) {
        return readBarrier
                .get()
                .thenRunAsync(() -> requirePermission(command, caller), Thread::startVirtualThread);
    }

    private void requirePermission(Command command, Caller caller) {
        AuthState auth = state.auth();
        if (auth.enabled()) {
            new CommandAuthorizer(auth, caller, state.leases()::keys).require(command);
        }
    }

    private void requireNoEtcdMember() {
        OptionalLong etcdMember = etcdMembers.findEtcdMember();
        if (etcdMember.isPresent()) {
            throw EtcdError.ADMISSION_FAILED.exception(
                    "member %x runs etcd, which would accept any write; replace that member, or restart this one without --admission-plugin"
                            .formatted(etcdMember.getAsLong()));
        }
    }
}
