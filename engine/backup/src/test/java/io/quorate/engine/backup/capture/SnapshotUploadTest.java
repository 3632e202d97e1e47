package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.backup.format.BackupWriter;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

class SnapshotUploadTest {
    private long nanos;

    @Test
    void slowStoreReleasesTheSnapshotAndKeepsNoParts() {
        var simulation = new Simulation(1);
        SimulatedMember member = simulation.addCluster(1).member(1);
        member.hasBackup = false;
        simulation.tick();
        var store =
                new MapStore() {
                    @Override
                    public void put(String name, byte[] content) throws IOException {
                        nanos += Duration.ofSeconds(50).toNanos();
                        super.put(name, content);
                    }
                };
        var generation =
                new Generation(
                        new History(Instant.EPOCH, 1, 1, false),
                        new BackupPosition(1, 1, Instant.EPOCH, 1, new WriterId(1, 1)),
                        Generation.Origin.FIRST);
        var upload =
                new SnapshotUpload(
                        store,
                        new BackupWriter(store, Optional.empty()),
                        generation,
                        16,
                        new Stopwatch(() -> nanos));

        IOException failure =
                assertThrows(
                        IOException.class,
                        () -> upload.run(member.openSnapshot(), LogFingerprint.UNKNOWN));

        assertTrue(failure.getMessage().startsWith("abandoned a snapshot"));
        assertEquals(Duration.ofMinutes(5).toNanos(), nanos);
        assertEquals(0, simulation.openSnapshots);
        assertEquals(Set.of(), store.objects.keySet());
    }
}
