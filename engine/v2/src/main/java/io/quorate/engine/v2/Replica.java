package io.quorate.engine.v2;

import io.quorate.engine.node.Node;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.Result;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeAnswer;
import io.quorate.engine.tree.TreeCommand;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** This member, as the resources need it. Any thread that may block. */
final class Replica {
    static final String CLUSTER_ID = "X-Etcd-Cluster-Id";
    static final String INDEX = "X-Etcd-Index";

    private final Node node;
    private final InstantSource clock;

    Replica(Node node, InstantSource clock) {
        this.node = node;
        this.clock = clock;
    }

    Node node() {
        return node;
    }

    Tree tree() {
        return node.state().tree();
    }

    String clusterId() {
        return Long.toHexString(node.clusterId());
    }

    /** Of this member; empty until it has joined. */
    String name() {
        return node.state().members().stream()
                .filter(member -> member.id() == node.memberId())
                .map(Member::name)
                .findAny()
                .orElse("");
    }

    Instant now() {
        return clock.instant();
    }

    /** Now, in seconds since 1970. */
    long seconds() {
        return clock.instant().getEpochSecond();
    }

    /** Now, in nanoseconds since 1970. */
    long time() {
        Instant now = clock.instant();
        return TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
    }

    /**
     * Waits until this member knows all that was acknowledged before.
     *
     * @throws KeyFailure when it cannot, such as without a majority
     */
    void catchUp() {
        await(node.linearizablePoint());
    }

    /**
     * Has the cluster change its tree.
     *
     * @throws KeyFailure when it does not
     */
    TreeAnswer apply(TreeCommand command, Caller caller) {
        Result result = await(node.propose(new Command.TreeChange(command), caller));
        return ((Result.TreeChange) result).answer();
    }

    /**
     * Has the cluster change its members.
     *
     * @throws EtcdException when it does not
     */
    void reconfigure(Command change) {
        try {
            node.reconfigure(change).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof EtcdException refused ? refused : e;
        }
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof EtcdException refused) {
                RequestError error =
                        switch (refused.error()) {
                            case PATH_TOO_LONG, UNPAIRED_SURROGATE -> RequestError.INVALID_FORM;
                            default -> RequestError.RAFT;
                        };
                throw KeyFailure.request(error, refused.getMessage());
            }
            throw e;
        }
    }
}
