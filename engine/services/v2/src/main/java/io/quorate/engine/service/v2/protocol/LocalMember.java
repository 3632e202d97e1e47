package io.quorate.engine.service.v2.protocol;

import io.quorate.engine.node.Node;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** This member, as the resources need it. Any thread that may block. */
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

    public V2Store store() {
        return node.state().v2Store();
    }

    public String clusterId() {
        return Long.toHexString(node.clusterId());
    }

    /** Of this member; empty until it has joined. */
    public String name() {
        return node.state().members().stream()
                .filter(member -> member.id() == node.memberId())
                .map(Member::name)
                .findAny()
                .orElse("");
    }

    public Instant now() {
        return clock.instant();
    }

    /** Now, in seconds since 1970. */
    public long epochSeconds() {
        return clock.instant().getEpochSecond();
    }

    /** Now, in nanoseconds since 1970. */
    public long epochNanos() {
        Instant now = clock.instant();
        return TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
    }

    /**
     * Waits until this member knows all that was acknowledged before.
     *
     * @throws KeyException when it cannot, such as without a majority
     */
    public void awaitLinearizable() {
        await(node.readBarrier());
    }

    /**
     * Has the cluster change its tree.
     *
     * @throws KeyException when it does not
     */
    public V2Result apply(V2Command command, Caller caller) {
        Result result = await(node.propose(new Command.V2Write(command), caller));
        return ((Result.V2Write) result).result();
    }

    /**
     * Has the cluster change its members.
     *
     * @throws EtcdException when it does not
     */
    public void reconfigure(Command change) {
        try {
            node.reconfigure(change).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof EtcdException rejected ? rejected : e;
        }
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof EtcdException rejected) {
                RequestError error =
                        switch (rejected.error()) {
                            case PATH_TOO_LONG, UNPAIRED_SURROGATE -> RequestError.INVALID_FORM;
                            default -> RequestError.RAFT;
                        };
                throw KeyException.request(error, rejected.getMessage());
            }
            throw e;
        }
    }
}
