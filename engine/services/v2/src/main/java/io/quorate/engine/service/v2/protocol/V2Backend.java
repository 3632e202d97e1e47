package io.quorate.engine.service.v2.protocol;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.node.Auth;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.pipeline.RequestContext;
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
import java.util.concurrent.TimeUnit;

/**
 * Connects the v2 resources to the request pipeline and to the member, and translates their errors
 * into those of the v2 API. Thread-safe; methods may block.
 */
public final class V2Backend {
    public static final String CLUSTER_ID_HEADER = "X-Etcd-Cluster-Id";
    public static final String INDEX_HEADER = "X-Etcd-Index";

    private final NodeApi node;
    private final Pipeline pipeline;
    private final InstantSource clock;

    public V2Backend(NodeApi node, Pipeline pipeline, InstantSource clock) {
        this.node = node;
        this.pipeline = pipeline;
        this.clock = clock;
    }

    public Cluster cluster() {
        return node.cluster();
    }

    /** Returns the v3 users and roles. */
    public Auth auth() {
        return node.auth();
    }

    public MemoryBudget memory() {
        return node.memory();
    }

    public int maxRequestBytes() {
        return node.kv().maxRequestBytes();
    }

    public V2StoreReader store() {
        return node.kv().v2Store();
    }

    public String clusterId() {
        return Long.toHexString(cluster().clusterId());
    }

    /** Returns the name of this member; empty until it has joined. */
    public String name() {
        return cluster().membership().members().stream()
                .filter(member -> member.id() == cluster().memberId())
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
     * Returns the pipeline's context of a request, with the user that has been authorized so far.
     */
    public RequestContext context(V2RequestContext request) {
        return request.enter(pipeline);
    }

    /**
     * Waits until this member has applied all previously acknowledged writes.
     *
     * @throws KeyException if that fails, for example without a quorum
     */
    public void awaitLinearizable() {
        try {
            RequestContext.await(node.kv().readBarrier());
        } catch (EtcdException e) {
            throw toKeyException(e);
        }
    }

    /** See {@link io.quorate.engine.node.Kv#isRefusingClients}. */
    public boolean isRefusingClients() {
        return node.kv().isRefusingClients();
    }

    /** See {@link io.quorate.engine.node.Kv#whileRefusingClients}. */
    public Runnable whileRefusingClients(Runnable listener) {
        return node.kv().whileRefusingClients(listener);
    }

    /** Waits until a running election has ended, or has timed out. */
    public void awaitElection() {
        node.kv().readBarrier().exceptionally(_ -> null).join();
    }

    /**
     * Proposes a v2 store command and waits for its result.
     *
     * @throws KeyException if the proposal fails
     */
    public V2Result propose(V2Command command, Caller caller, RequestContext context) {
        try {
            return ((Result.V2Write) context.propose(new Command.V2Write(command), caller))
                    .result();
        } catch (EtcdException e) {
            throw toKeyException(e);
        }
    }

    private static KeyException toKeyException(EtcdException failure) {
        EtcdError error = failure.error();
        return switch (error) {
            case REFUSED ->
                    KeyException.ofRequestError(
                            RequestError.RAFT, EtcdError.OUT_OF_SPACE.message());
            case OVERLOADED -> KeyException.overloaded();
            case ADMISSION_DENIED, ADMISSION_FAILED -> KeyException.notAdmitted(failure);
            case REQUEST_TOO_LARGE -> KeyException.tooLarge();
            case PATH_TOO_LONG, UNPAIRED_SURROGATE ->
                    KeyException.ofRequestError(RequestError.INVALID_FORM, error.message());
            default -> KeyException.ofRequestError(RequestError.RAFT, error.message());
        };
    }
}
