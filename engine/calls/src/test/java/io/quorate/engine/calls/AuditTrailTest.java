package io.quorate.engine.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.text.JsonReader;
import io.quorate.api.text.RotatingFile;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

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

@Timeout(60)
class AuditTrailTest {
    private static final Instant NOW = Instant.parse("2026-01-31T23:59:58.250Z");

    @TempDir Path folder;

    private static AuditRecord call(int number) {
        Targets targets = new Targets().key(("k\"\n" + number).getBytes());
        return new AuditRecord(
                NOW,
                "alice",
                "",
                "127.0.0.1:1",
                "/etcdserverpb.KV/Put",
                targets.list(),
                targets.further(),
                number,
                "OK",
                "");
    }

    /** A vendor's listener that takes its time, and then fails once. */
    private static final class Vendor implements AuditListener {
        final CountDownLatch begun = new CountDownLatch(1);
        final CountDownLatch goOn = new CountDownLatch(1);
        final List<Long> revisions = new ArrayList<>();
        final List<Long> leftOut = new ArrayList<>();
        boolean closed;

        @Override
        public void record(List<AuditRecord> calls, long left) throws Exception {
            if (begun.getCount() > 0) {
                begun.countDown();
                goOn.await();
                throw new IOException("no route to host");
            }
            leftOut.add(left);
            for (AuditRecord call : calls) revisions.add(call.revision());
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    @Test
    void noCallWaitsForASlowListenerAndTheGapIsTold() throws Exception {
        Vendor vendor = new Vendor();
        int calls = 1 + Delivery.WAITING_MAX + 5;
        try (AuditTrail trail =
                new AuditTrail(false, Map.of("acme", vendor), new MetricRegistry())) {
            trail.add(call(0));
            vendor.begun.await();
            for (int i = 1; i < calls; i++) trail.add(call(i));
            vendor.goOn.countDown();
        }
        assertTrue(vendor.closed);
        assertEquals(Delivery.WAITING_MAX, vendor.revisions.size());
        assertEquals(1, vendor.revisions.getFirst());
        // Five found no room, and the first one was with the listener when it failed.
        assertEquals(6, vendor.leftOut.getFirst());
        assertEquals(6, vendor.leftOut.stream().mapToLong(Long::longValue).sum());
    }

    @Test
    void theFileHasALineForEachCallIsRotatedAndIsItsOwnersAlone() throws IOException {
        Path file = folder.resolve("new/audit.log");
        var rules = new RotatingFile.Rules(400, 0, 0, false, false);
        try (AuditFile log = new AuditFile(file, rules, InstantSource.fixed(NOW))) {
            log.record(List.of(call(1), call(2)), 0);
            log.record(List.of(call(3)), 7);
        }
        List<String> lines = Files.readAllLines(file);
        assertEquals(
                List.of(
                        "{\"time\":\"2026-01-31T23:59:58.250Z\",\"left_out\":7}",
                        "{\"time\":\"2026-01-31T23:59:58.250Z\",\"user\":\"alice\",\"remote\":\"127.0.0.1:1\",\"method\":\"/etcdserverpb.KV/Put\",\"targets\":[{\"key\":\"k\\\\\\\"\\\\n3\"}],\"revision\":3,\"code\":\"OK\"}"),
                lines);
        assertTrue(JsonReader.parse(lines.getLast()) instanceof Map);
        Path aside = folder.resolve("new/audit-2026-01-31T23-59-58.250.log");
        assertEquals(2, Files.readAllLines(aside).size());
        assertEquals(
                "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    }

    @Test
    void longKeysAndLongTransactionsAreCut() {
        Targets targets = new Targets();
        for (int i = 0; i < 40; i++) targets.keys(new byte[5000], new byte[] {(byte) 0xff});
        assertEquals(32, targets.list().size());
        assertEquals(8, targets.further());
        assertEquals(
                "n".repeat(256) + "...",
                new Targets().add("user", "n".repeat(5000)).list().getFirst().name());
        assertEquals("\\x00".repeat(256) + "...", targets.list().getFirst().name());
        assertEquals("\\xff", targets.list().getFirst().rangeEnd());
    }

    @Test
    void largeRecordsFillTheQueueSooner() throws Exception {
        Vendor vendor = new Vendor();
        var keys = Collections.nCopies(32, new AuditRecord.Target("key", "k".repeat(1024)));
        AuditRecord large = new AuditRecord(NOW, "", "", "", "", keys, 0, 1, "OK", "");
        try (AuditTrail trail =
                new AuditTrail(false, Map.of("acme", vendor), new MetricRegistry())) {
            trail.add(call(0));
            vendor.begun.await();
            for (int i = 0; i < 1000; i++) trail.add(large);
            vendor.goOn.countDown();
        }

        assertEquals(Delivery.WAITING_CHARS_MAX / (32 * 1024), vendor.revisions.size());
    }

    @Test
    void aCallThatEndsDuringTheStopDoesNotKeepTheListenerOpen() throws Exception {
        Vendor vendor = new Vendor();
        AuditTrail trail = new AuditTrail(false, Map.of("acme", vendor), new MetricRegistry());
        trail.add(call(0));
        vendor.begun.await();
        Thread stop = Thread.ofPlatform().start(trail::close);
        while (stop.getState() != Thread.State.TIMED_WAITING) Thread.yield();

        trail.add(call(1));
        vendor.goOn.countDown();
        stop.join();

        assertEquals(List.of(1L), vendor.revisions);
        assertTrue(vendor.closed);
    }

    @Test
    void aDeviceIsNotRotated() throws IOException {
        Path device = Files.createSymbolicLink(folder.resolve("out"), Path.of("/dev/null"));
        var rules = new RotatingFile.Rules(10, 0, 0, false, false);
        try (AuditFile log = new AuditFile(device, rules, InstantSource.fixed(NOW))) {
            log.record(List.of(call(1)), 0);
            log.record(List.of(call(2)), 0);
        }

        assertTrue(Files.isSymbolicLink(device));
    }
}
