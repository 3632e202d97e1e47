package io.quorate.engine.node.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/** Tests when the NOSPACE alarm is proposed after a failed write. */
class DiskSpaceMonitorTest {
    private static final StorageException.NoSpaceException NO_SPACE =
            new StorageException.NoSpaceException("the simulated disk is full", null);

    private final List<Alarm> activeAlarms = new ArrayList<>();
    private final List<CompletableFuture<Void>> alarmProposals = new ArrayList<>();
    private final DiskSpaceMonitor monitor = new DiskSpaceMonitor(7, () -> activeAlarms);

    @Test
    void failedAlarmProposalIsRetried() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.LOG, NO_SPACE);
        tick();
        tick();
        assertEquals(1, alarmProposals.size(), "only one proposal may be in flight");
        alarmProposals.getFirst().completeExceptionally(new TimeoutException());
        tick();
        alarmProposals.getLast().complete(null);
        tick();
        assertEquals(2, alarmProposals.size());
    }

    @Test
    void alarmFromSnapshotIsNotRaisedAgainAfterDisarm() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, NO_SPACE);
        tick();
        activeAlarms.add(new Alarm(7, Alarm.NOSPACE));
        tick();
        activeAlarms.clear();
        alarmProposals.getFirst().completeExceptionally(new TimeoutException());
        tick();
        assertEquals(1, alarmProposals.size());
    }

    @Test
    void storedSnapshotCancelsPendingAlarm() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, NO_SPACE);
        monitor.onSpaceAvailable(DiskSpaceMonitor.Component.SNAPSHOT);
        tick();
        assertEquals(List.of(), alarmProposals);
    }

    private void tick() {
        monitor.tick(
                alarm -> {
                    alarmProposals.add(new CompletableFuture<>());
                    return alarmProposals.getLast();
                },
                () -> {});
    }
}
