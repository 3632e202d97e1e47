package io.quorate.engine.service.tracing;

import io.grpc.Status;
import io.quorate.engine.node.raft.ProposalTimeline;
import io.quorate.engine.state.command.Command;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;

/** The open spans of one sampled request. Other requests have no trace. Thread-safe. */
public final class RequestTrace {
    private static final String INCOMPLETE = "the request failed during this stage";

    private final TraceSpan serverSpan;

    // Guarded by this.
    private final Map<Long, TraceSpan> watchSpans = new TreeMap<>();
    private @Nullable TraceSpan operationSpan;
    private boolean ended;

    public RequestTrace(TraceSpan serverSpan) {
        this.serverSpan = serverSpan;
    }

    /** Adds the stages of a proposal that has completed. */
    public void addProposal(Command command, ProposalTimeline timeline) {
        if (command instanceof Command.LeaseGrant grant) onLeaseIdChosen(grant.request().getID());
        TraceSpan parent = innermostSpan();
        for (ProposalTimeline.Stage stage : timeline.finish()) {
            TraceSpan span = parent.startStage(stage.name(), stage.startNanos());
            if (stage.name().equals("replicate")) span.set("forwarded", timeline.isForwarded());
            if (!stage.completed()) span.setError(INCOMPLETE);
            span.end(stage.endNanos());
        }
        timeline.postedAt().ifPresent(nanos -> parent.addEvent("Send raft proposal", nanos));
        if (timeline.isApplied()) parent.addEvent("Receive raft result", System.nanoTime());
    }

    /** Runs a wait for a read index, and adds it as a stage. */
    public void timeReadIndex(Runnable wait) {
        long startNanos = System.nanoTime();
        boolean completed = false;
        try {
            wait.run();
            completed = true;
        } finally {
            TraceSpan span = innermostSpan().startStage("read_index", startNanos);
            if (!completed) span.setError(INCOMPLETE);
            span.end();
        }
    }

    /** Starts the renewal of a lease, in a span of its own. */
    public CompletableFuture<Long> timeRenewal(
            long id, LongFunction<CompletableFuture<Long>> renew) {
        TraceSpan span = serverSpan.startOperation("lease_renew");
        if (span == null) return renew.apply(id);
        span.set("id", id);
        try {
            return renew.apply(id).whenComplete((_, _) -> span.end());
        } catch (RuntimeException e) {
            span.end();
            throw e;
        }
    }

    /** Starts the span of a watcher, as a child of the server span. */
    public synchronized void startWatch(
            long watchId, Function<TraceSpan, @Nullable TraceSpan> startChild) {
        if (ended) return;
        endWatch(watchId);
        TraceSpan span = startChild.apply(serverSpan);
        if (span != null) watchSpans.put(watchId, span);
    }

    /** Ends the span of a watcher, if it has one. */
    public synchronized void endWatch(long watchId) {
        TraceSpan span = watchSpans.remove(watchId);
        if (span != null) span.end();
    }

    /**
     * Starts the span of the request's operation as a child of the server span, unless it has one.
     */
    public synchronized void startOperation(Function<TraceSpan, @Nullable TraceSpan> startChild) {
        if (!ended && operationSpan == null) operationSpan = startChild.apply(serverSpan);
    }

    private synchronized void onLeaseIdChosen(long id) {
        if (operationSpan != null) operationSpan.set("id", id);
    }

    private synchronized TraceSpan innermostSpan() {
        return Objects.requireNonNullElse(operationSpan, serverSpan);
    }

    /** Ends all spans of the call. Only the first status is recorded. */
    public synchronized void end(Status status) {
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
