package io.quorate.engine.node.raft;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.raft.protocol.Message;

import java.time.Duration;
import java.util.List;

/**
 * Applies backpressure to peers that send entries faster than this member can write them, for
 * example because they have more memory or this member's disk stalls. Thread-safe.
 *
 * <p>While the log buffer is full, the transport's thread waits. That also delays heartbeats, so
 * the wait is short. After it, appends and forwarded proposals are dropped until there is room. The
 * leader resends a dropped append; the client of a dropped proposal times out. Other messages have
 * their own pool, which is full only if they arrive faster than the Raft loop handles them.
 */
final class InboundThrottle {

    private final MemoryPool logBuffer;
    private final MemoryPool controlMessages;
    private final Duration maxWait;
    private volatile boolean dropping;

    // The part of the log buffer that the Raft loop has taken over: what it retained after the
    // previous iteration, and the messages of the current one. Confined to the Raft thread.
    private long heldBytes;

    InboundThrottle(NodeConfig config) {
        MemoryPool share = config.memory().raft();
        this.logBuffer = share.partition(config.logBufferBytes());
        this.controlMessages = share.partition(config.replicationWindowBytes());
        this.maxWait = config.electionTimeout().dividedBy(4);
    }

    /**
     * Returns the messages to step into Raft. Their memory is reserved until {@link #onStepped}.
     * May block.
     */
    RaftEvent.Step admit(RaftEvent.Step step) {
        long bytes = step.controlBytes();
        if (bytes == 0 || controlMessages.acquire(bytes, maxWait)) return admitLogWrites(step);
        controlMessages.recordRejection();
        return new RaftEvent.Step(List.of());
    }

    /** Records that the Raft loop has processed admitted messages. Call it on the Raft thread. */
    void onStepped(RaftEvent.Step step) {
        heldBytes += step.heapBytes();
        controlMessages.release(step.controlBytes());
    }

    /**
     * Ends an iteration of the Raft loop. Call it on the Raft thread.
     *
     * @param retainedBytes the heap size of all entries, local or received, that wait for the log
     */
    void onIterationEnd(long retainedBytes) {
        if (retainedBytes > heldBytes) logBuffer.forceAcquire(retainedBytes - heldBytes);
        else if (retainedBytes < heldBytes) logBuffer.release(heldBytes - retainedBytes);
        heldBytes = retainedBytes;
    }

    private RaftEvent.Step admitLogWrites(RaftEvent.Step step) {
        long bytes = step.heapBytes();
        if (bytes == 0) return step;
        boolean reserved =
                dropping ? logBuffer.tryAcquire(bytes) : logBuffer.acquire(bytes, maxWait);
        if (dropping == reserved) dropping = !reserved;
        if (reserved) return step;
        logBuffer.recordRejection();
        List<Message> others =
                step.messages().stream()
                        .filter(message -> !RaftEvent.Step.writesLog(message))
                        .toList();
        return new RaftEvent.Step(others);
    }
}
