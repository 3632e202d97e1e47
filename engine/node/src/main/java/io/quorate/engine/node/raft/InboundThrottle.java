package io.quorate.engine.node.raft;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.raft.protocol.Message;

import java.time.Duration;
import java.util.List;

/**
 * Applies backpressure to peers that send entries faster than this member can write them, for
 * example because they have more memory or this member's disk stalls. Thread-safe.
 *
 * <p>While the log buffer is full, the transport's thread waits. That also delays heartbeats, so
 * the wait is short. After it, appends and forwarded proposals are dropped until there is room. The
 * leader resends a dropped append; the client of a dropped proposal times out.
 */
public final class InboundThrottle {

    private final MemoryPool logBuffer;
    private final Duration maxWait;
    private volatile boolean dropping;

    /**
     * Creates the throttle.
     *
     * @param maxWait well below the election timeout
     */
    public InboundThrottle(MemoryPool logBuffer, Duration maxWait) {
        this.logBuffer = logBuffer;
        this.maxWait = maxWait;
    }

    /**
     * Returns the messages to step into Raft. Their {@link RaftEvent.Step#heapBytes} are reserved
     * in the log buffer, and the Raft loop releases them. May block.
     */
    RaftEvent.Step admit(RaftEvent.Step step) {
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
