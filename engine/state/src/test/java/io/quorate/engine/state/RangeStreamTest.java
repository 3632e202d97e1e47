package io.quorate.engine.state;

import static io.quorate.engine.state.Requests.all;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.range;
import static io.quorate.engine.state.Requests.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeResult;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;

/** Tests chunked range reads. */
class RangeStreamTest {
    private static final int KEY_COUNT = 100;

    private final StateMachineFixture fixture = new StateMachineFixture();

    @BeforeEach
    void putKeys() {
        for (int i = 0; i < KEY_COUNT; i++) fixture.put("k%03d".formatted(i), "x".repeat(100));
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private List<RangeStream.Chunk> readChunks(Requests.QueryBuilder query, long targetBytes) {
        List<RangeStream.Chunk> chunks = new ArrayList<>();
        new RangeStream(fixture.state.kv(), query.build(), targetBytes)
                .forEachRemaining(chunk -> chunks.add(load(chunk)));
        return chunks;
    }

    private RangeStream.Chunk load(RangeStream.Chunk chunk) {
        RangeResult result = chunk.result();
        List<KeyValue> kvs = fixture.state.kv().load(result, () -> false).kvs();
        return new RangeStream.Chunk(
                new RangeResult(result.revision(), kvs, result.more(), result.count()),
                chunk.last());
    }

    private static List<Integer> chunkSizes(List<RangeStream.Chunk> chunks) {
        return chunks.stream().map(chunk -> chunk.result().kvs().size()).toList();
    }

    @Test
    @Tag("KV-25")
    @Tag("KV-26")
    void chunkSizeStartsAtTenAndAdaptsToTarget() {
        assertEquals(List.of(10, 20, 40, 30), chunkSizes(readChunks(all(), 1 << 20)));
        // The target size holds about 19 of these keys, so a chunk limit of 20 is close enough and
        // is not adjusted further.
        assertEquals(List.of(10, 20, 20, 20, 20, 10), chunkSizes(readChunks(all(), 2600)));
        List<Integer> tinyTargetSizes = chunkSizes(readChunks(all(), 1));
        assertEquals(List.of(10, 5, 2, 1, 1), tinyTargetSizes.subList(0, 5));
        assertEquals(KEY_COUNT, tinyTargetSizes.stream().mapToInt(Integer::intValue).sum());
    }

    @Test
    @Tag("KV-27")
    void onlyLastChunkHasRevisionAndCount() {
        List<RangeStream.Chunk> chunks = readChunks(all(), 1 << 20);
        for (RangeStream.Chunk chunk : chunks.subList(0, 3)) {
            assertFalse(chunk.last());
            assertEquals(0, chunk.result().revision());
            assertEquals(0, chunk.result().count());
            assertFalse(chunk.result().more());
        }
        assertTrue(chunks.getLast().last());
        assertEquals(KEY_COUNT + 1, chunks.getLast().result().revision());
        assertEquals(KEY_COUNT, chunks.getLast().result().count());
        assertFalse(chunks.getLast().result().more());
    }

    @Test
    @Tag("KV-27")
    void limitDoesNotAffectCount() {
        List<RangeStream.Chunk> chunks = readChunks(range("k010", "k090").limit(25), 1 << 20);
        assertEquals(List.of(10, 15), chunkSizes(chunks));
        assertTrue(chunks.getLast().result().more());
        assertEquals(80, chunks.getLast().result().count());
        assertEquals(List.of(3), chunkSizes(readChunks(all().limit(3), 1 << 20)));
        assertFalse(readChunks(all().limit(KEY_COUNT), 1 << 20).getLast().result().more());
    }

    @Test
    @Tag("KV-28")
    void allChunksUseRevisionOfFirstChunk() {
        RangeStream stream = new RangeStream(fixture.state.kv(), all().build(), 1 << 20);
        stream.next();
        fixture.apply(Requests.delete("k", "l"));
        fixture.apply(put("k0105", "new"));
        RangeStream.Chunk chunk = load(stream.next());
        assertEquals("k010", text(chunk.result().kvs().getFirst().key()));
        while (!chunk.last()) chunk = stream.next();
        assertEquals(KEY_COUNT + 1, chunk.result().revision());
        assertEquals(KEY_COUNT, chunk.result().count());
        assertFalse(stream.hasNext());
        assertThrows(NoSuchElementException.class, stream::next);
    }

    @Test
    void failsWhenRevisionIsCompactedBetweenChunks() {
        RangeStream stream = new RangeStream(fixture.state.kv(), all().build(), 1 << 20);
        stream.next();
        fixture.put("k", "1");
        fixture.compact(KEY_COUNT + 2);
        EtcdException exception = assertThrows(EtcdException.class, stream::next);
        assertEquals(EtcdError.COMPACTED, exception.error());
    }

    @Test
    @Tag("KV-30")
    void countOnlyReturnsOneChunk() {
        List<RangeStream.Chunk> chunks = readChunks(all().countOnly(), 1 << 20);
        assertEquals(1, chunks.size());
        assertEquals(KEY_COUNT, chunks.getFirst().result().count());
        assertEquals(KEY_COUNT + 1, chunks.getFirst().result().revision());
    }

    @Test
    void resumesAfterKeysThatAreTooLongToRetain() {
        for (int i = 0; i < KEY_COUNT; i += 2) {
            fixture.put("k%03d".formatted(i) + "x".repeat(3000), "");
        }
        List<KeyValue> kvs =
                readChunks(all(), 1).stream()
                        .flatMap(chunk -> chunk.result().kvs().stream())
                        .toList();
        assertEquals(DeepToString.of(fixture.range(all()).kvs()), DeepToString.of(kvs));
    }

    @Test
    void emptyRangeReturnsOneChunk() {
        List<RangeStream.Chunk> chunks = readChunks(range("x", "y"), 1 << 20);
        assertEquals(1, chunks.size());
        assertTrue(chunks.getFirst().last());
        assertEquals(KEY_COUNT + 1, chunks.getFirst().result().revision());
    }

    @Test
    @Tag("KV-29")
    void rejectsCustomSortAndRevisionFilters() {
        assertRejected(EtcdError.STREAM_SORT, all().sort(SortTarget.MOD, SortOrder.ASCEND));
        assertRejected(EtcdError.STREAM_SORT, all().sort(SortTarget.MOD, SortOrder.NONE));
        assertRejected(EtcdError.STREAM_SORT, all().sort(SortTarget.KEY, SortOrder.DESCEND));
        assertRejected(EtcdError.STREAM_FILTERS, all().modRevisionBetween(1, 0));
        assertRejected(EtcdError.KEY_NOT_PROVIDED, range("", "\0"));
        RequestValidator.checkRangeStream(all().sort(SortTarget.KEY, SortOrder.ASCEND).build());
    }

    private static void assertRejected(EtcdError error, Requests.QueryBuilder query) {
        var exception =
                assertThrows(
                        EtcdException.class,
                        () -> RequestValidator.checkRangeStream(query.build()));
        assertEquals(error, exception.error());
    }
}
