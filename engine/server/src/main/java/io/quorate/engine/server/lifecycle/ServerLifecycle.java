package io.quorate.engine.server.lifecycle;

import io.quorate.api.common.MemberScope;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.node.raft.LogSubscriber;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The lifecycle events of one member. Components report and observe them here, so that none needs a
 * reference to the server that owns it. Thread-safe.
 */
public final class ServerLifecycle implements NodeListener {
    /** Describes a member that is shutting down, or has shut down. */
    public static final String STOPPED = "the member has stopped";

    private static final String REMOVED = STOPPED + ", because it was removed from the cluster";
    private static final String STARTING =
            "the member is starting, and waits for a leader and for the leader's data";

    private final MemberScope scope = MemberScope.current();
    private final CompletableFuture<Node> startedNode = new CompletableFuture<>();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> removed = new CompletableFuture<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private final AtomicBoolean closing = new AtomicBoolean();
    private volatile LogSubscriber logSubscriber = LogSubscriber.NONE;

    /** Sets the component that reads the applied entries. Call this before the node starts. */
    public void subscribe(LogSubscriber subscriber) {
        logSubscriber = subscriber;
    }

    @Override
    public LogSubscriber logSubscriber() {
        return logSubscriber;
    }

    /** Records that the node is running. */
    public void nodeStarted(Node node) {
        startedNode.complete(node);
    }

    /**
     * Reports a fatal error to the node. Storage opens before the node starts, so an earlier
     * failure is deferred until then.
     */
    public void fail(Throwable failure) {
        scope.fail(failure);
        startedNode.thenAccept(node -> node.fail(failure));
    }

    /**
     * Returns the future that completes when clients are served, or fails if they never will be.
     */
    public CompletableFuture<Void> ready() {
        return ready;
    }

    /** Returns the future that completes after shutdown, or fails when the node does. */
    public CompletableFuture<Void> terminated() {
        return terminated;
    }

    /** Runs an action once the member is removed from the cluster, or now if it already was. */
    public void whenRemoved(Runnable action) {
        removed.thenRun(action);
    }

    /** Returns whether the member has been removed from the cluster. */
    public boolean isRemoved() {
        return removed.isDone();
    }

    /** Marks the start of shutdown. Returns false if it has already started. */
    public boolean beginClose() {
        return closing.compareAndSet(false, true);
    }

    /** Returns whether shutdown has started. */
    public boolean isClosing() {
        return closing.get();
    }

    /** Returns whether the member has become ready, even if it has stopped since. */
    public boolean hasServed() {
        return ready.state() == Future.State.SUCCESS;
    }

    /** Returns why the member will not serve clients again, if that is so. */
    public Optional<String> stopReason() {
        if (terminated.state() == Future.State.FAILED) {
            return Optional.of(failureReason(terminated.exceptionNow()));
        }
        if (!isClosing() && !terminated.isDone()) return Optional.empty();
        return Optional.of(isRemoved() ? REMOVED : STOPPED);
    }

    /** Returns why the member does not serve clients at the moment, if that is so. */
    public Optional<String> notServingReason() {
        return stopReason().or(() -> hasServed() ? Optional.empty() : Optional.of(STARTING));
    }

    /** Describes a member that has stopped because of a fatal error. */
    public static String failureReason(Throwable cause) {
        return STOPPED + " after a fatal error: " + cause;
    }

    /** Marks the end of shutdown. */
    public void markClosed() {
        scope.failure().ifPresent(this::reportFailure);
        ready.cancel(false);
        terminated.complete(null);
    }

    @Override
    public void failed(Throwable cause) {
        if (scope.isEmbedded()) scope.fail(cause);
        else reportFailure(cause);
    }

    /** Stops the node unless it has failed already, and fails the futures. */
    public void reportFailure(Throwable cause) {
        fail(cause);
        ready.completeExceptionally(cause);
        terminated.completeExceptionally(cause);
    }

    @Override
    public void removed() {
        removed.complete(null);
    }
}
