package io.quorate.engine.service.v3.tracing;

import io.grpc.Context;
import io.grpc.Status;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.raft.ProposalTimeline;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.watch.WatchMessage;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The open spans of one sampled call. Thread-safe.
 *
 * <p>Services wait for the node through the static methods, which add spans if the current call is
 * sampled. Otherwise they only look up the gRPC context: they neither allocate nor read a clock.
 */
public final class CallTrace {
    static final Context.Key<CallTrace> KEY = Context.key("call-trace");

    private static final String INCOMPLETE = "the request failed during this stage";

    private final TraceSpan serverSpan;

    // Guarded by this.
    private final Map<Long, TraceSpan> watchSpans = new TreeMap<>();
    private @Nullable TraceSpan operationSpan;
    private boolean ended;

    CallTrace(TraceSpan serverSpan) {
        this.serverSpan = serverSpan;
    }

    /** Returns the trace of the current call, or null if the call is not sampled. */
    public static @Nullable CallTrace current() {
        return KEY.get();
    }

    /** Proposes a command and waits for its result; see {@link Node#propose(Command, Caller)}. */
    public static Result propose(Node node, Command command, Caller caller) {
        CallTrace trace = current();
        if (trace == null) return node.propose(command, caller).join();
        if (command instanceof Command.LeaseGrant grant) {
            trace.onLeaseIdChosen(grant.request().getID());
        }
        var timeline = new ProposalTimeline(System::nanoTime);
        try {
            return node.admission().propose(command, caller, caller.user(), timeline).join();
        } finally {
            addStages(trace.innermostSpan(), timeline);
        }
    }

    private static void addStages(TraceSpan parent, ProposalTimeline timeline) {
        for (ProposalTimeline.Stage stage : timeline.finish()) {
            TraceSpan span = parent.startStage(stage.name(), stage.startNanos());
            if (stage.name().equals("replicate")) span.set("forwarded", timeline.isForwarded());
            if (!stage.completed()) span.setError(INCOMPLETE);
            span.end(stage.endNanos());
        }
        timeline.postedAt().ifPresent(nanos -> parent.addEvent("Send raft proposal", nanos));
        if (timeline.isApplied()) parent.addEvent("Receive raft result", System.nanoTime());
    }

    /** Waits until a local read is linearizable; see {@link Node#readBarrier}. */
    public static void awaitReadBarrier(Node node) {
        CallTrace trace = current();
        if (trace == null) {
            node.readBarrier().join();
            return;
        }
        long startNanos = System.nanoTime();
        boolean completed = false;
        try {
            node.readBarrier().join();
            completed = true;
        } finally {
            TraceSpan span = trace.innermostSpan().startStage("read_index", startNanos);
            if (!completed) span.setError(INCOMPLETE);
            span.end();
        }
    }

    /** Renews a lease; see {@link Node#renewLease}. */
    public static CompletableFuture<Long> renewLease(Node node, long id) {
        CallTrace trace = current();
        TraceSpan span = trace == null ? null : trace.serverSpan.startOperation("lease_renew");
        if (span == null) return node.renewLease(id);
        span.set("id", id);
        try {
            return node.renewLease(id).whenComplete((_, _) -> span.end());
        } catch (RuntimeException e) {
            span.end();
            throw e;
        }
    }

    /** Starts or ends the span of a watcher, if a message is the first or the last for it. */
    public synchronized void onWatchMessage(WatchMessage message) {
        if (ended) return;
        switch (message) {
            case WatchMessage.Created created -> {
                endWatchSpan(created.watchId());
                TraceSpan span = OperationSpans.startWatch(serverSpan, created.query());
                if (span != null) watchSpans.put(created.watchId(), span);
            }
            case WatchMessage.Canceled canceled -> endWatchSpan(canceled.watchId());
            case WatchMessage.Compacted compacted -> endWatchSpan(compacted.watchId());
            default -> {}
        }
    }

    private void endWatchSpan(long watchId) {
        TraceSpan span = watchSpans.remove(watchId);
        if (span != null) span.end();
    }

    synchronized void onRequest(String method, Object request) {
        if (!ended && operationSpan == null) {
            operationSpan = OperationSpans.start(serverSpan, method, request);
        }
    }

    private synchronized void onLeaseIdChosen(long id) {
        if (operationSpan != null) operationSpan.set("id", id);
    }

    private synchronized TraceSpan innermostSpan() {
        return Objects.requireNonNullElse(operationSpan, serverSpan);
    }

    /** Ends all spans of the call. Only the first status is recorded. */
    synchronized void end(Status status) {
        if (ended) return;
        ended = true;
        watchSpans.values().forEach(TraceSpan::end);
        watchSpans.clear();
        if (operationSpan != null) operationSpan.end();
        serverSpan.set("rpc.response.status_code", status.getCode().name());
        // The codes that OpenTelemetry's conventions attribute to the server.
        switch (status.getCode()) {
            case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS ->
                    serverSpan.setError(Objects.requireNonNullElse(status.getDescription(), ""));
            default -> {}
        }
        serverSpan.end();
    }
}
