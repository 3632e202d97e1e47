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
    private static final StorageException.NoSpaceException NO_SPACE =
            new StorageException.NoSpaceException("the simulated disk is full", null);

    private final List<Alarm> activeAlarms = new ArrayList<>();
    private final List<CompletableFuture<Void>> alarmProposals = new ArrayList<>();
    private final DiskSpaceMonitor monitor =
            new DiskSpaceMonitor(
                    7,
                    () -> activeAlarms,
                    alarm -> {
                        alarmProposals.add(new CompletableFuture<>());
                        return alarmProposals.getLast();
                    },
                    () -> {});

    @Test
    void failedAlarmProposalIsRetried() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.LOG, NO_SPACE);
        monitor.tick();
        monitor.tick();
        assertEquals(1, alarmProposals.size(), "only one proposal may be in flight");
        alarmProposals.getFirst().completeExceptionally(new TimeoutException());
        monitor.tick();
        alarmProposals.getLast().complete(null);
        monitor.tick();
        assertEquals(2, alarmProposals.size());
    }

    @Test
    void alarmFromSnapshotIsNotRaisedAgainAfterDisarm() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, NO_SPACE);
        monitor.tick();
        activeAlarms.add(new Alarm(7, Alarm.NOSPACE));
        monitor.tick();
        activeAlarms.clear();
        alarmProposals.getFirst().completeExceptionally(new TimeoutException());
        monitor.tick();
        assertEquals(1, alarmProposals.size());
    }

    @Test
    void storedSnapshotCancelsPendingAlarm() {
        monitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, NO_SPACE);
        monitor.onSpaceAvailable(DiskSpaceMonitor.Component.SNAPSHOT);
        monitor.tick();
        assertEquals(List.of(), alarmProposals);
    }
}
