package io.quorate.engine.node.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.SimulatedStore;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.lease.Lease;
import io.quorate.spi.storage.LogPosition;

import org.junit.jupiter.api.Test;

class LeaseExpiryQueueTest {

    @Test
    void revokedLeasesLeaveTheQueueBeforeTheirDeadline() {
        try (StateWriter state = StateWriter.open(new SimulatedStore())) {
            state.apply(new Command.LeaseGrant(1, 60), new LogPosition(1, 1));
            state.apply(new Command.LeaseGrant(2, 60), new LogPosition(2, 1));
            var queue = new LeaseExpiryQueue(1, state);
            queue.track(new Lease(1, 60, 0), 100, 0);

            for (int i = 0; i < 10_000; i++) {
                queue.track(new Lease(2, 60, 0), 100, 0);
                queue.untrack(2);
            }

            assertTrue(queue.queuedCount() < 2100, queue.queuedCount() + " deadlines");
            assertEquals(1, queue.pollExpired(100).id());
            assertNull(queue.pollExpired(100));
        }
    }
}
