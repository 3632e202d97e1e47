package io.quorate.engine.service.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.RotatingFile;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;

@Timeout(60)
class AuditTrailTest {
    private static final long MAX_BYTES = 48 << 20;
    private static final Instant NOW = Instant.parse("2026-01-31T23:59:58.250Z");

    @TempDir Path directory;

    private static AuditRecord auditRecord(int number) {
        AuditTargets targets = new AuditTargets().addKey(("k\"\n" + number).getBytes());
        return new AuditRecord(
                NOW,
                "alice",
                "",
                "127.0.0.1:1",
                "/etcdserverpb.KV/Put",
                targets.targets(),
                targets.omittedCount(),
                number,
                "OK",
                "");
    }

    /** A listener that blocks on its first batch and then fails it. */
    private static final class SlowListener implements AuditListener {
        final CountDownLatch entered = new CountDownLatch(1);
        final CountDownLatch release = new CountDownLatch(1);
        final List<Long> revisions = new ArrayList<>();
        final List<Long> dropped = new ArrayList<>();
        boolean closed;

        @Override
        public void record(List<AuditRecord> records, long droppedCount) throws Exception {
            if (entered.getCount() > 0) {
                entered.countDown();
                release.await();
                throw new IOException("no route to host");
            }
            dropped.add(droppedCount);
            for (AuditRecord record : records) revisions.add(record.revision());
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    @Test
    void slowListenerDoesNotBlockRequestsAndGapIsReported() throws Exception {
        SlowListener listener = new SlowListener();
        int total = 1 + AuditDispatcher.MAX_QUEUED_RECORDS + 5;
        try (AuditTrail trail =
                new AuditTrail(false, Map.of("acme", listener), MAX_BYTES, new MetricRegistry())) {
            trail.add(auditRecord(0));
            listener.entered.await();
            for (int i = 1; i < total; i++) trail.add(auditRecord(i));
            listener.release.countDown();
        }
        assertTrue(listener.closed);
        assertEquals(AuditDispatcher.MAX_QUEUED_RECORDS, listener.revisions.size());
        assertEquals(1, listener.revisions.getFirst());
        // Five records overflowed the queue, and one was in the batch that failed.
        assertEquals(6, listener.dropped.getFirst());
        assertEquals(6, listener.dropped.stream().mapToLong(Long::longValue).sum());
    }

    @Test
    void deliveryContinuesAfterListenerLeavesItsThreadInterrupted() throws Exception {
        var revisions = new LinkedBlockingQueue<Long>();
        var listener =
                new AuditListener() {
                    @Override
                    public void record(List<AuditRecord> records, long droppedCount) {
                        Thread.currentThread().interrupt();
                        records.forEach(record -> revisions.add(record.revision()));
                    }

                    @Override
                    public void close() {}
                };
        try (var trail =
                new AuditTrail(false, Map.of("acme", listener), MAX_BYTES, new MetricRegistry())) {
            for (int revision = 0; revision < 3; revision++) {
                trail.add(auditRecord(revision));
                assertEquals(revision, revisions.take());
            }
        }
    }

    @Test
    void fileHasOneLinePerRecordRotatesAndIsOwnerOnly() throws IOException {
        Path file = directory.resolve("new/audit.log");
        var rotation = new RotatingFile.RotationConfig(400, 0, 0, false, false);
        try (FileAuditListener auditLog =
                new FileAuditListener(file, rotation, InstantSource.fixed(NOW))) {
            auditLog.record(List.of(auditRecord(1), auditRecord(2)), 0);
            auditLog.record(List.of(auditRecord(3)), 7);
        }
        List<String> lines = Files.readAllLines(file);
        assertEquals(
                List.of(
                        "{\"time\":\"2026-01-31T23:59:58.250Z\",\"dropped_records\":7}",
                        "{\"time\":\"2026-01-31T23:59:58.250Z\",\"user\":\"alice\",\"remote\":\"127.0.0.1:1\",\"method\":\"/etcdserverpb.KV/Put\",\"targets\":[{\"key\":\"k\\\\\\\"\\\\n3\"}],\"revision\":3,\"code\":\"OK\"}"),
                lines);
        assertTrue(JsonReader.parse(lines.getLast()) instanceof Map);
        Path rotated = directory.resolve("new/audit-2026-01-31T23-59-58.250.log");
        assertEquals(2, Files.readAllLines(rotated).size());
        assertEquals(
                "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    }

    @Test
    void longKeysAndLargeTransactionsAreTruncated() {
        AuditTargets targets = new AuditTargets();
        for (int i = 0; i < 40; i++) targets.addKeyRange(new byte[5000], new byte[] {(byte) 0xff});
        assertEquals(32, targets.targets().size());
        assertEquals(8, targets.omittedCount());
        assertEquals(
                "n".repeat(256) + "...",
                new AuditTargets().add("user", "n".repeat(5000)).targets().getFirst().name());
        assertEquals("\\x00".repeat(256) + "...", targets.targets().getFirst().name());
        assertEquals("\\xff", targets.targets().getFirst().rangeEnd());
    }

    @Test
    void queueIsBoundedByTotalSize() throws Exception {
        SlowListener listener = new SlowListener();
        var keys = Collections.nCopies(32, new AuditRecord.Target("key", "k".repeat(1024)));
        AuditRecord large = new AuditRecord(NOW, "", "", "", "", keys, 0, 1, "OK", "");
        try (AuditTrail trail =
                new AuditTrail(false, Map.of("acme", listener), MAX_BYTES, new MetricRegistry())) {
            trail.add(auditRecord(0));
            listener.entered.await();
            for (int i = 0; i < 1000; i++) trail.add(large);
            listener.release.countDown();
        }

        long freeBytes = MAX_BYTES - AuditDispatcher.sizeInBytes(auditRecord(0));
        assertEquals(freeBytes / AuditDispatcher.sizeInBytes(large), listener.revisions.size());
    }

    @Test
    void recordAddedDuringCloseDoesNotKeepListenerOpen() throws Exception {
        SlowListener listener = new SlowListener();
        AuditTrail trail =
                new AuditTrail(false, Map.of("acme", listener), MAX_BYTES, new MetricRegistry());
        trail.add(auditRecord(0));
        listener.entered.await();
        Thread closer = Thread.ofPlatform().start(trail::close);
        Wait.until(() -> closer.getState() == Thread.State.TIMED_WAITING);

        trail.add(auditRecord(1));
        listener.release.countDown();
        closer.join();

        assertEquals(List.of(1L), listener.revisions);
        assertTrue(listener.closed);
    }

    @Test
    void deviceFileIsNotRotated() throws IOException {
        Path device = Files.createSymbolicLink(directory.resolve("out"), Path.of("/dev/null"));
        var rotation = new RotatingFile.RotationConfig(10, 0, 0, false, false);
        try (FileAuditListener auditLog =
                new FileAuditListener(device, rotation, InstantSource.fixed(NOW))) {
            auditLog.record(List.of(auditRecord(1)), 0);
            auditLog.record(List.of(auditRecord(2)), 0);
        }

        assertTrue(Files.isSymbolicLink(device));
    }
}
