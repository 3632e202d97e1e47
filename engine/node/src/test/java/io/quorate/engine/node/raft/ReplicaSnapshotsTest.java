package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

class ReplicaSnapshotsTest {
    private static final long VOTER = 1;

    private final Set<Long> replicas = new HashSet<>(Set.of(7L, 8L, 9L));
    private final ReplicaSnapshots snapshots = new ReplicaSnapshots(replicas::contains, 10);

    @Test
    void replicasTakeTurnsAndVotersDoNotWait() {
        assertTrue(snapshots.tryStart(7));
        assertFalse(snapshots.tryStart(9));
        assertFalse(snapshots.tryStart(8));
        assertTrue(snapshots.tryStart(VOTER));
        snapshots.onSent(VOTER, true);
        assertEquals(Optional.empty(), snapshots.tick());

        snapshots.onSent(7, true);
        assertEquals(Optional.of(9L), snapshots.tick());
        assertTrue(snapshots.tryStart(9));
        assertEquals(Optional.empty(), snapshots.tick());

        replicas.remove(8L);
        assertEquals(Optional.of(8L), snapshots.tick());
    }

    @Test
    void failuresBackOffUpToALimitWithoutDelayingOtherReplicas() {
        List<Integer> waits = new ArrayList<>();
        for (int attempt = 0; attempt < 7; attempt++) {
            assertTrue(snapshots.tryStart(7));
            snapshots.onSent(7, false);
            assertFalse(snapshots.tryStart(7));
            assertTrue(snapshots.tryStart(8));
            snapshots.onSent(8, true);
            int ticks = 1;
            while (snapshots.tick().isEmpty()) ticks++;
            waits.add(ticks);
        }
        assertEquals(List.of(10, 20, 40, 80, 160, 320, 320), waits);
    }
}
