package io.quorate.engine.node.raft;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.raft.ProposalTimeline.Point;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.Ready;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Follows traced proposals through Raft, and marks their timelines. A follower does not choose the
 * index of its proposals, so entries are recognized by their request ID when they reach the log.
 *
 * <p>Without traced proposals, no method allocates or reads a clock. Confined to the Raft thread.
 */
final class TimelineRecorder {
    /** A traced proposal and its position in the local log. The index is 0 if it is not there. */
    private static final class Tracked {
        final ProposalTimeline timeline;
        long index;
        long term;

        Tracked(ProposalTimeline timeline) {
            this.timeline = timeline;
        }
    }

    private final Map<Long, Tracked> byRequestId = new HashMap<>();

    /**
     * Called when Raft has accepted a batch of local proposals, possibly not for the first time.
     */
    void onSubmitted(List<Proposal> batch, boolean forwarded) {
        for (int i = 0; i < batch.size(); i++) {
            Proposal proposal = batch.get(i);
            ProposalTimeline timeline = proposal.timeline();
            if (timeline == null) continue;
            timeline.onSubmitted(forwarded);
            byRequestId.putIfAbsent(proposal.id(), new Tracked(timeline));
        }
    }

    /** Called before the messages of a Ready are handled. */
    void onReady(Ready ready) {
        if (byRequestId.isEmpty()) return;
        byRequestId.values().removeIf(tracked -> tracked.timeline.isCompleted());
        for (Message message : ready.messages()) {
            if (message.to() == RawNode.APPEND_THREAD) onAppend(message);
        }
        HardState hardState = ready.hardState();
        if (hardState == null) return;
        for (Tracked tracked : byRequestId.values()) {
            if (tracked.index != 0 && tracked.index <= hardState.commit()) {
                tracked.timeline.mark(Point.COMMITTED);
            }
        }
    }

    private void onAppend(Message write) {
        if (write.snapshot() != null) truncateFrom(1);
        else if (!write.entries().isEmpty()) truncateFrom(write.entries().getFirst().index());
        for (Entry entry : write.entries()) {
            Tracked tracked = byRequestId.get(requestId(entry));
            if (tracked == null) continue;
            tracked.index = entry.index();
            tracked.term = entry.term();
            tracked.timeline.mark(Point.APPENDED);
        }
    }

    private void truncateFrom(long index) {
        for (Tracked tracked : byRequestId.values()) {
            if (tracked.index < index) continue;
            tracked.index = 0;
            tracked.timeline.onTruncated();
        }
    }

    /** Returns the request ID of an entry, or 0 if it has none. */
    private static long requestId(Entry entry) {
        try {
            return entry.type() == EntryType.NORMAL ? CommandCodec.requestId(entry.data()) : 0;
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }

    /** Called for each message that a durable log write releases. */
    void onWriteResponse(Message response) {
        if (byRequestId.isEmpty() || response.type() != MessageType.STORAGE_APPEND_RESP) return;
        for (Tracked tracked : byRequestId.values()) {
            // A response with an older term belongs to entries that were overwritten.
            if (tracked.index != 0
                    && tracked.index <= response.index()
                    && tracked.term <= response.logTerm()) {
                tracked.timeline.mark(Point.DURABLE);
            }
        }
    }
}
