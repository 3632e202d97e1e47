package io.quorate.engine.node.storage;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

/** Tests that a snapshot without space does not keep a member out of service for good. */
class DiskSpaceMonitorTest {
    private static final StorageException.NoSpaceException NO_SPACE =
            new StorageException.NoSpaceException("the simulated disk is full", null);

    private final DiskSpaceMonitor monitor = new DiskSpaceMonitor(7);

    @Test
    void snapshotIsNotNeededOnceEntriesAreApplied() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, NO_SPACE);
        monitor.tick(0, () -> {});
        assertTrue(monitor.lacksSpaceForSnapshot());
        monitor.tick(1, () -> {});
        assertFalse(monitor.lacksSpaceForSnapshot());
    }

    @Test
    void snapshotIsNotNeededOnceTheLeaderStopsSendingIt() {
        for (int attempt = 0; attempt < 2; attempt++) {
            monitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, NO_SPACE);
            for (int i = 1; i < DiskSpaceMonitor.SNAPSHOT_EXPIRY_TICKS; i++) {
                monitor.tick(0, () -> {});
            }
            assertTrue(monitor.lacksSpaceForSnapshot());
        }
        monitor.tick(0, () -> {});
        assertFalse(monitor.lacksSpaceForSnapshot());
    }
}
