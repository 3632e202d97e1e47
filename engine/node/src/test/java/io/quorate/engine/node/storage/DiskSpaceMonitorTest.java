package io.quorate.engine.node.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/** Tests when the NOSPACE alarm is proposed after a failed write. */
@Tag("T22")
class DiskSpaceMonitorTest {
    private static final StorageException.NoSpaceException FULL =
            new StorageException.NoSpaceException("the simulated disk is full", null);

    private final List<Alarm> raised = new ArrayList<>();
    private final List<CompletableFuture<Void>> attempts = new ArrayList<>();
    private final DiskSpaceMonitor disk =
            new DiskSpaceMonitor(
                    7,
                    () -> raised,
                    alarm -> {
                        attempts.add(new CompletableFuture<>());
                        return attempts.getLast();
                    },
                    () -> {});

    @Test
    void failedAlarmProposalIsRetried() {
        disk.onNoSpace(DiskSpaceMonitor.Component.LOG, FULL);
        disk.tick();
        disk.tick();
        assertEquals(1, attempts.size(), "only one proposal may be in flight");
        attempts.getFirst().completeExceptionally(new TimeoutException());
        disk.tick();
        attempts.getLast().complete(null);
        disk.tick();
        assertEquals(2, attempts.size());
    }

    @Test
    void alarmFromSnapshotIsNotRaisedAgainAfterDisarm() {
        disk.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, FULL);
        disk.tick();
        raised.add(new Alarm(7, Alarm.NOSPACE));
        disk.tick();
        raised.clear();
        attempts.getFirst().completeExceptionally(new TimeoutException());
        disk.tick();
        assertEquals(1, attempts.size());
    }

    @Test
    void storedSnapshotCancelsPendingAlarm() {
        disk.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, FULL);
        disk.onSpaceAvailable(DiskSpaceMonitor.Component.SNAPSHOT);
        disk.tick();
        assertEquals(List.of(), attempts);
    }
}
