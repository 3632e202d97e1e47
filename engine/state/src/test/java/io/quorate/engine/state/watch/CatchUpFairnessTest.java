package io.quorate.engine.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.toolkit.ForwardingStateStore;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;

class CatchUpFairnessTest {
    private static final List<String> STREAMS = List.of("a", "b", "c");
    private static final int BATCHES = 4;
    private static final int OBSERVED_READS = 3 * STREAMS.size();

    private final List<String> readers = new CopyOnWriteArrayList<>();
    private volatile Semaphore permits;

    /** Each stream has missed four batches, and the budget allows one at a time. */
    @Test
    @Timeout(60)
    void streamsTakeTurnsInArrivalOrder() throws Exception {
        try (var fixture = new StateMachineFixture()) {
            for (int i = 0; i < BATCHES * HistoryBatch.MAX_REVISIONS; i++) {
                for (String name : STREAMS) fixture.put(name, "");
            }
            fixture.commit();
            fixture.state.close();
            var store =
                    new ForwardingStateStore(fixture.store) {
                        @Override
                        public ReadView view() {
                            if (permits != null) recordRead();
                            return super.view();
                        }
                    };
            var options = new StateOptions(0, 0).with(MemoryBudget.ofHeap(150_000_000));
            fixture.state = StateWriter.open(store, options, Runnable::run);
            permits = fixture.state.watches().hub.memory.batchReads;
            assertEquals(1, permits.drainPermits());

            List<FutureTask<List<WatchMessage>>> results = new ArrayList<>();
            for (String name : STREAMS) {
                var client = new WatchClient(fixture.state);
                client.watch(name, 1);
                results.add(new FutureTask<>(client::drain));
                Thread.ofPlatform().daemon().name(name).start(results.getLast());
                Wait.until(() -> permits.getQueueLength() >= results.size());
            }
            permits.release();

            for (var result : results) assertEquals(1 + BATCHES, result.get().size());
            assertEquals("abcabcabc", String.join("", readers));
        }
    }

    /** Keeps the permit until the other streams wait for it. */
    private void recordRead() {
        if (readers.size() == OBSERVED_READS) return;
        readers.add(Thread.currentThread().getName());
        Wait.until(() -> permits.getQueueLength() >= STREAMS.size() - 1);
    }
}
