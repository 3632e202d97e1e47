package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.raft.ProposalTimeline.Stage;
import io.quorate.engine.raft.Ready;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;

import java.lang.management.ManagementFactory;
import java.util.List;

class TimelineRecorderTest {
    private long now;
    private final TimelineRecorder recorder = new TimelineRecorder();
    private final PendingProposals proposals =
            new PendingProposals(new NodeMetrics(new MetricRegistry()));
    private final ProposalTimeline timeline = new ProposalTimeline(() -> now);
    private final Proposal traced = proposal(7, new Requester(() -> false, timeline));

    @Test
    void followerFsyncStartsWhenTheEntryReturnsFromTheLeader() {
        proposals.add(traced);
        at(1, () -> recorder.onSubmitted(List.of(traced), true));
        at(2, () -> recorder.onReady(ready(0, entry(1, 4, proposal(8)))));
        at(3, () -> recorder.onReady(ready(4, entry(1, 5, traced))));
        at(4, () -> recorder.onWriteResponse(durable(1, 4)));
        at(5, () -> recorder.onWriteResponse(durable(1, 5)));
        at(6, () -> recorder.onReady(ready(5)));
        applyAt(8, 9);
        assertEquals(
                List.of(
                        new Stage("queue", 0, 1, true),
                        new Stage("replicate", 1, 6, true),
                        new Stage("fsync", 3, 5, true),
                        new Stage("apply_queue", 6, 8, true),
                        new Stage("apply", 8, 9, true)),
                timeline.finish());
        assertTrue(timeline.isForwarded());
    }

    @Test
    void slowLocalDiskIsNotReportedAsReplication() {
        proposals.add(traced);
        at(1, () -> recorder.onSubmitted(List.of(traced), false));
        at(2, () -> recorder.onReady(ready(0, entry(1, 5, traced))));
        at(3, () -> recorder.onReady(ready(5)));
        at(50, () -> recorder.onWriteResponse(durable(1, 5)));
        applyAt(51, 52);
        assertEquals(
                List.of(
                        new Stage("replicate", 1, 3, true),
                        new Stage("fsync", 2, 50, true),
                        new Stage("apply_queue", 50, 51, true)),
                timeline.finish().subList(1, 4));
    }

    @Test
    void overwrittenEntryIsNeitherDurableNorCommitted() {
        proposals.add(traced);
        at(1, () -> recorder.onSubmitted(List.of(traced), false));
        at(2, () -> recorder.onReady(ready(0, entry(1, 9, traced))));
        at(3, () -> recorder.onReady(ready(9, entry(2, 8, proposal(8)), entry(2, 9, proposal(9)))));
        at(4, () -> recorder.onSubmitted(List.of(traced), true));
        at(5, () -> recorder.onReady(ready(9, entry(2, 10, traced))));
        at(6, () -> recorder.onWriteResponse(durable(1, 12)));
        at(20, () -> proposals.fail(traced, EtcdError.TIMEOUT));
        at(21, () -> recorder.onReady(ready(10)));
        assertEquals(
                List.of(
                        new Stage("queue", 0, 1, true),
                        new Stage("replicate", 1, 20, false),
                        new Stage("fsync", 5, 20, false)),
                timeline.finish());
    }

    /** Also shows that a completed proposal is forgotten. Only a timeline has a clock. */
    @Test
    void untracedProposalsAllocateNothing() {
        proposals.add(traced);
        recorder.onSubmitted(List.of(traced), false);
        proposals.fail(traced, EtcdError.TIMEOUT);
        List<Proposal> batch = List.of(proposal(1), proposal(2));
        Ready ready = ready(5, entry(1, 5, batch.getFirst()));
        Message response = durable(1, 5);
        recorder.onReady(ready);

        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        int rounds = 10_000;
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < rounds; i++) {
            recorder.onSubmitted(batch, false);
            recorder.onReady(ready);
            recorder.onWriteResponse(response);
        }
        long bytes = threads.getCurrentThreadAllocatedBytes() - before;
        assertTrue(bytes < rounds, bytes + " bytes in " + rounds + " rounds");
    }

    private void at(long time, Runnable action) {
        now = time;
        action.run();
    }

    private void applyAt(long start, long end) {
        at(start, () -> proposals.find(traced.id(), traced.data()));
        at(end, () -> proposals.reject(traced, EtcdError.LEASE_NOT_FOUND.exception()));
    }

    private static Proposal proposal(long id) {
        return proposal(id, Requester.INTERNAL);
    }

    private static Proposal proposal(long id, Requester requester) {
        Command command = new Command.LeaseRevoke(id);
        byte[] data = CommandCodec.encode(id, command, Caller.ANONYMOUS);
        var proposal = new Proposal(command, Caller.ANONYMOUS, 0, false, requester);
        proposal.setEncoded(id, data, Long.MAX_VALUE);
        return proposal;
    }

    private static Entry entry(long term, long index, Proposal proposal) {
        return new Entry(term, index, EntryType.NORMAL, proposal.data());
    }

    private static Ready ready(long commit, Entry... entries) {
        var hardState = new HardState(1, 0, commit);
        Message write =
                MessageFactory.storageAppend(1, hardState, List.of(entries), null, List.of());
        return new Ready(
                null,
                hardState,
                List.of(),
                List.of(entries),
                null,
                List.of(),
                List.of(write),
                true);
    }

    private static Message durable(long term, long index) {
        return MessageFactory.storageAppendResponse(1, term, new EntryId(term, index), null);
    }
}
