package io.quorate.engine.state.mvcc;

import static io.quorate.engine.state.Requests.all;
import static io.quorate.engine.state.Requests.text;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** Tests reading deferred ranges from a pinned revision. */
class DeferredRangeTest {
    private static final int FIELD = 2;

    private final StateMachineFixture fixture = new StateMachineFixture();
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        assertEquals(0, fixture.state.kv().pins().count(), "a pin was left open");
        fixture.close();
    }

    @ParameterizedTest
    @EnumSource(names = "UNRECOGNIZED", mode = EnumSource.Mode.EXCLUDE)
    void smallBuffersAndTrimmingDoNotChangeTheResult(SortTarget target) {
        for (int i = 0; i < 150; i++) {
            int key = random.nextInt(80);
            String value =
                    "v".repeat(random.nextInt(3))
                            + random.nextInt(3)
                            + "w".repeat(50 * random.nextInt(3))
                            + random.nextInt(2);
            fixture.put(key + "k".repeat(key % 10 == 0 ? 3000 : 0), value);
        }
        List<KeyValue> kvs = fixture.range(all()).kvs();
        for (SortOrder order : List.of(SortOrder.ASCEND, SortOrder.DESCEND)) {
            Comparator<KeyValue> comparator =
                    order == SortOrder.ASCEND ? comparator(target) : comparator(target).reversed();
            for (int limit : List.of(1, 30, 1000)) {
                byte[] expected = encode(kvs.stream().sorted(comparator).limit(limit).toList());
                DeferredRange range = defer(all().sort(target, order).limit(limit));
                try (PinnedReader reader = open(range)) {
                    assertArrayEquals(expected, readInPieces(reader, range), order + " " + limit);
                }
            }
        }
    }

    @Test
    void scanContinuesAcrossSlices() {
        for (int i = 0; i < 9000; i++) fixture.put("k%04d".formatted(i), "");
        List<KeyValue> kvs = fixture.range(all()).kvs();
        DeferredRange ascending = defer(all());
        try (PinnedReader reader = open(ascending)) {
            assertArrayEquals(encode(kvs), readInPieces(reader, ascending));
            DeferredRange descending = defer(all().sort(SortTarget.KEY, SortOrder.DESCEND));
            assertArrayEquals(encode(kvs.reversed()), readInPieces(reader, descending));
        }
    }

    @Test
    void pinDelaysPhysicalCompactionUntilItIsClosed() {
        fixture.put("a", "old");
        byte[] expected = encode(fixture.range(all()).kvs());
        DeferredRange range = defer(all());
        try (PinnedReader reader = open(range)) {
            overwriteAndCompact();
            fixture.state.compactStep(100);
            fixture.commit();
            assertTrue(fixture.state.isCompactionBlocked());
            fixture.assertRejected(EtcdError.COMPACTED, all().atRevision(range.revision()));
            assertArrayEquals(expected, readInPieces(reader, range));
        }
        fixture.finishCompaction();
        assertCompacted(() -> open(range));
        assertEquals("new", text(fixture.range(all()).kvs().getFirst().value()));
    }

    @Test
    void idlePinIsRevokedBeforeActivePin() {
        fixture.put("a", "old");
        DeferredRange range = defer(all());
        try (PinnedReader idle = open(range);
                PinnedReader active = open(range)) {
            overwriteAndCompact();
            fixture.state.revokeBlockingPins(true);
            active.check();
            fixture.state.revokeBlockingPins(true);
            assertCompacted(() -> readInPieces(idle, range));
            active.check();
            assertTrue(fixture.state.isCompactionBlocked());

            fixture.state.revokeBlockingPins(false);
            assertFalse(fixture.state.isCompactionBlocked());
            fixture.finishCompaction();
            assertCompacted(() -> readInPieces(active, range));
        }
    }

    private void overwriteAndCompact() {
        fixture.compact(fixture.put("a", "new").revision());
        fixture.commit();
    }

    private static void assertCompacted(Runnable read) {
        assertEquals(EtcdError.COMPACTED, assertThrows(EtcdException.class, read::run).error());
    }

    private DeferredRange defer(Requests.QueryBuilder query) {
        return fixture.state.kv().range(query.build(), 1, () -> false).deferred();
    }

    private PinnedReader open(DeferredRange range) {
        return fixture.state.kv().openReader(range.revision(), () -> false);
    }

    private byte[] readInPieces(PinnedReader reader, DeferredRange range) {
        RangeCursor cursor = new RangeCursor(RangeScan.of(reader, range), 1000);
        ByteBuffer bytes = ByteBuffer.allocate((int) cursor.encodedBytes());
        while (bytes.position() < bytes.capacity()) {
            int length = 1 + random.nextInt(random.nextBoolean() ? 3 : 1000);
            cursor.read(FIELD, bytes.limit(Math.min(bytes.capacity(), bytes.position() + length)));
            assertFalse(bytes.hasRemaining());
            if (random.nextInt(4) == 0) cursor.trim();
        }
        return bytes.array();
    }

    private static Comparator<KeyValue> comparator(SortTarget target) {
        return switch (target) {
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::key, Arrays::compareUnsigned);
            case VERSION -> Comparator.comparingLong(KeyValue::version);
            case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
            case MOD -> Comparator.comparingLong(KeyValue::modRevision);
            case VALUE -> Comparator.comparing(KeyValue::value, Arrays::compareUnsigned);
        };
    }

    private static byte[] encode(List<KeyValue> kvs) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (KeyValue kv : kvs) {
            byte[] record =
                    KeyValueCodec.encode(
                            kv.key(),
                            kv.createRevision(),
                            kv.modRevision(),
                            kv.version(),
                            kv.value(),
                            kv.lease());
            bytes.writeBytes(KeyValueCodec.fieldHeader(FIELD, record.length));
            bytes.writeBytes(record);
        }
        return bytes.toByteArray();
    }
}
