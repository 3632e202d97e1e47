package io.quorate.engine.node.raft;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.config.RaftMemory;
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
public final class InboundThrottle {

    private final MemoryPool logBuffer;
    private final MemoryPool controlMessages;
    private final Duration maxWait;
    private volatile boolean dropping;

    /**
     * Creates the throttle.
     *
     * @param maxWait well below the election timeout
     */
    public InboundThrottle(RaftMemory memory, Duration maxWait) {
        this.logBuffer = memory.logBuffer();
        this.controlMessages = memory.controlMessages();
        this.maxWait = maxWait;
    }

    /**
     * Returns the messages to step into Raft. Their {@link RaftEvent.Step#heapBytes} and {@link
     * RaftEvent.Step#controlBytes} are reserved, and the Raft loop releases them. May block.
     */
    RaftEvent.Step admit(RaftEvent.Step step) {
        long bytes = step.controlBytes();
        if (bytes == 0 || controlMessages.acquire(bytes, maxWait)) return admitLogWrites(step);
        controlMessages.recordRejection();
        return new RaftEvent.Step(List.of());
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
