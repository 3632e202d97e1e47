package io.quorate.engine.service.v2.protocol;

import io.quorate.engine.node.Node;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2StoreReader;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** The view of this member that the v2 resources use. Thread-safe; methods may block. */
public final class LocalMember {
    public static final String CLUSTER_ID_HEADER = "X-Etcd-Cluster-Id";
    public static final String INDEX_HEADER = "X-Etcd-Index";

    private final Node node;
    private final InstantSource clock;

    public LocalMember(Node node, InstantSource clock) {
        this.node = node;
        this.clock = clock;
    }

    public Node node() {
        return node;
    }

    public V2StoreReader store() {
        return node.state().v2Store();
    }

    public String clusterId() {
        return Long.toHexString(node.clusterId());
    }

    /** Returns the name of this member; empty until it has joined. */
    public String name() {
        return node.state().membership().members().stream()
                .filter(member -> member.id() == node.memberId())
                .map(Member::name)
                .findAny()
                .orElse("");
    }

    public Instant now() {
        return clock.instant();
    }

    /** Returns the current time in seconds since the epoch. */
    public long epochSeconds() {
        return clock.instant().getEpochSecond();
    }

    /** Returns the current time in nanoseconds since the epoch. */
    public long epochNanos() {
        Instant now = clock.instant();
        return TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
    }

    /**
     * Waits until this member has applied all previously acknowledged writes.
     *
     * @throws KeyException if that fails, for example without a quorum
     */
    public void awaitLinearizable() {
        await(node.readBarrier());
    }

    /**
     * Proposes a v2 store command and waits for its result.
     *
     * @throws KeyException if the proposal fails
     */
    public V2Result propose(V2Command command, Caller caller) {
        return propose(command, caller, caller.user());
    }

    /**
     * Like {@link #propose(V2Command, Caller)}, for a user that the v2 API has authorized.
     *
     * @param user the user to report to admission plugins
     */
    public V2Result propose(V2Command command, Caller caller, String user) {
        Result result = await(node.admission().propose(new Command.V2Write(command), caller, user));
        return ((Result.V2Write) result).result();
    }

    /**
     * Proposes a membership change and waits until it is applied.
     *
     * @throws EtcdException if the change fails
     */
    public void reconfigure(Command change) {
        try {
            node.reconfigure(change).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof EtcdException etcdException ? etcdException : e;
        }
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof EtcdException etcdException) {
                EtcdError error = etcdException.error();
                throw switch (error) {
                    case OVERLOADED -> KeyException.overloaded();
                    case ADMISSION_DENIED, ADMISSION_FAILED ->
                            KeyException.notAdmitted(etcdException);
                    case REQUEST_TOO_LARGE -> KeyException.tooLarge();
                    case PATH_TOO_LONG, UNPAIRED_SURROGATE ->
                            KeyException.ofRequestError(RequestError.INVALID_FORM, error.message());
                    default -> KeyException.ofRequestError(RequestError.RAFT, error.message());
                };
            }
            throw e;
        }
    }
}
