package io.quorate.engine.state.mvcc;

import static io.quorate.engine.state.Requests.all;
import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.delete;
import static io.quorate.engine.state.Requests.get;
import static io.quorate.engine.state.Requests.range;
import static io.quorate.engine.state.Requests.text;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.EnumSet;

/** Tests put, range and delete operations and their results. */
class KvOperationsTest {
    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    @Tag("SE-01")
    @Tag("SE-02")
    @Tag("SE-03")
    @Tag("SE-04")
    @Tag("SE-06")
    @Tag("SE-09")
    void versionIncreasesUntilKeyIsDeleted() {
        assertEquals(1, fixture.state.revision());
        assertEquals(2, fixture.put("a", "1").revision());
        assertEquals(3, fixture.put("a", "1").revision());
        assertKv("a", "1", 2, 3, 2, fixture.range(get("a")));
        fixture.delete("a");
        fixture.put("a", "2");
        assertKv("a", "2", 5, 5, 1, fixture.range(get("a")));
    }

    private static void assertKv(
            String key,
            String value,
            long createRevision,
            long modRevision,
            long version,
            RangeResult result) {
        KeyValue kv = result.kvs().getFirst();
        assertEquals(key, text(kv.key()));
        assertEquals(value, text(kv.value()));
        assertEquals(createRevision, kv.createRevision());
        assertEquals(modRevision, kv.modRevision());
        assertEquals(version, kv.version());
        assertEquals(0, kv.lease());
    }

    @Test
    @Tag("KV-37")
    void putReturnsPreviousKeyValue() {
        Command.Put put =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFromUtf8("1"))
                                .setPrevKv(true)
                                .build());
        assertNull(((Result.Put) fixture.apply(put)).previous());
        assertEquals("1", text(((Result.Put) fixture.apply(put)).previous().value()));
    }

    @Test
    @Tag("KV-33")
    @Tag("ER-02")
    void putWithIgnoreValueKeepsValue() {
        Command.Put put =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setIgnoreValue(true)
                                .build());
        fixture.assertRejected(EtcdError.KEY_NOT_FOUND, put);
        fixture.put("a", "1");
        fixture.apply(put);
        assertKv("a", "1", 2, 3, 2, fixture.range(get("a")));
    }

    @Test
    @Tag("KV-34")
    void putWithIgnoreLeaseRequiresExistingKey() {
        Command.Put put =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFromUtf8("2"))
                                .setIgnoreLease(true)
                                .build());
        fixture.assertRejected(EtcdError.KEY_NOT_FOUND, put);
        fixture.put("a", "1");
        fixture.apply(put);
        assertKv("a", "2", 2, 3, 2, fixture.range(get("a")));
    }

    @Test
    @Tag("KV-35")
    @Tag("ER-12")
    void putWithUnknownLeaseIsRejected() {
        fixture.assertRejected(
                EtcdError.LEASE_NOT_FOUND, new Command.Put(bytes("a"), bytes("1"), 77));
    }

    @Test
    @Tag("KV-38")
    @Tag("KV-39")
    @Tag("SE-05")
    void deleteRangeUsesOneRevision() {
        for (String key : "a b c d".split(" ")) fixture.put(key, key);
        assertEquals(
                new Result.DeleteRange(5, 0, java.util.List.of()), fixture.apply(delete("x", "z")));
        var delete =
                new Command.DeleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("b"))
                                .setRangeEnd(ByteString.copyFromUtf8("d"))
                                .setPrevKv(true)
                                .build());
        Result.DeleteRange result = (Result.DeleteRange) fixture.apply(delete);
        assertEquals(6, result.revision());
        assertEquals(2, result.deletedCount());
        assertEquals("b", text(result.previous().get(0).value()));
        assertEquals("c", text(result.previous().get(1).value()));
        assertEquals("a=a d=d", fixture.content(0));
        assertEquals("a=a b=b c=c d=d", fixture.content(5));
    }

    @Test
    @Tag("KV-04")
    @Tag("KV-05")
    @Tag("KV-06")
    @Tag("KV-07")
    void rangesAreHalfOpenAndZeroEndIsUnbounded() {
        for (String key : "a b ba c".split(" ")) fixture.put(key, key);
        assertEquals("b", fixture.keys(get("b")));
        assertEquals("b ba c", fixture.keys(range("b", "\0")));
        assertEquals("a b ba c", fixture.keys(all()));
        assertEquals("b ba", fixture.keys(range("b", "c")));
        assertEquals("", fixture.keys(range("c", "b")));
        assertEquals("", fixture.keys(range("b", "b")));
        assertEquals(0, fixture.range(range("c", "b")).count());
    }

    @Test
    @Tag("KV-09")
    @Tag("KV-10")
    @Tag("KV-11")
    @Tag("KV-12")
    void limitTruncatesResultButNotCount() {
        for (String key : "a b c d".split(" ")) fixture.put(key, key);
        RangeResult limitedResult = fixture.range(all().limit(2));
        assertEquals("a b", fixture.keys(all().limit(2)));
        assertTrue(limitedResult.more());
        assertEquals(4, limitedResult.count());
        assertFalse(fixture.range(all().limit(4)).more());
        assertEquals(4, fixture.range(all().limit(-1)).kvs().size());
        assertEquals(4, fixture.range(all().limit(Long.MAX_VALUE)).kvs().size());
        RangeResult countOnlyResult = fixture.range(all().limit(2).countOnly());
        assertEquals(0, countOnlyResult.kvs().size());
        assertEquals(4, countOnlyResult.count());
        assertFalse(countOnlyResult.more());
        RangeResult historicalResult = fixture.range(all().limit(1).atRevision(3));
        assertTrue(historicalResult.more());
        assertEquals(2, historicalResult.count());
    }

    @Test
    @Tag("KV-13")
    void keysOnlyOmitsValues() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        KeyValue kv = fixture.range(get("a").keysOnly()).kvs().getFirst();
        assertEquals(0, kv.value().length);
        assertEquals(2, kv.createRevision());
        assertEquals(3, kv.modRevision());
        assertEquals(2, kv.version());
        Requests.QueryBuilder sortedByValueQuery =
                all().keysOnly().sort(SortTarget.VALUE, SortOrder.DESCEND);
        assertEquals(0, fixture.range(sortedByValueQuery).kvs().getFirst().value().length);
    }

    @Test
    @Tag("KV-13")
    void keysOnlyReturnsTheLease() {
        fixture.apply(new Command.LeaseGrant(7, 1000));
        fixture.apply(new Command.Put(bytes("a"), Requests.EMPTY, 7));
        for (SortTarget target : EnumSet.range(SortTarget.KEY, SortTarget.VALUE)) {
            Requests.QueryBuilder query = all().keysOnly().sort(target, SortOrder.NONE);
            assertEquals(7, fixture.range(query).kvs().getFirst().lease(), target.name());
        }
    }

    @Test
    @Tag("KV-14")
    @Tag("KV-15")
    @Tag("SE-17")
    void sortsByEveryTarget() {
        fixture.put("c", "2");
        fixture.put("b", "3");
        fixture.put("a", "1");
        fixture.put("b", "3");
        assertEquals("c b a", fixture.keys(all().sort(SortTarget.KEY, SortOrder.DESCEND)));
        assertEquals("c b", fixture.keys(all().sort(SortTarget.KEY, SortOrder.DESCEND).limit(2)));
        assertEquals("a c b", fixture.keys(all().sort(SortTarget.VERSION, SortOrder.NONE)));
        assertEquals("b a c", fixture.keys(all().sort(SortTarget.VERSION, SortOrder.DESCEND)));
        assertEquals("c b a", fixture.keys(all().sort(SortTarget.CREATE, SortOrder.ASCEND)));
        assertEquals("a", fixture.keys(all().sort(SortTarget.CREATE, SortOrder.DESCEND).limit(1)));
        assertEquals("c a b", fixture.keys(all().sort(SortTarget.MOD, SortOrder.ASCEND)));
        assertEquals("a c b", fixture.keys(all().sort(SortTarget.VALUE, SortOrder.ASCEND)));
        assertEquals("b c", fixture.keys(all().sort(SortTarget.VALUE, SortOrder.DESCEND).limit(2)));
    }

    @Test
    @Tag("KV-14")
    void sortTargetWithoutOrderIsAscending() {
        fixture.put("c", "1");
        fixture.put("b", "1");
        fixture.put("a", "1");
        assertEquals("c", fixture.keys(all().sort(SortTarget.CREATE, SortOrder.NONE).limit(1)));
        assertEquals("c", fixture.keys(all().sort(SortTarget.CREATE, SortOrder.ASCEND).limit(1)));
    }

    @Test
    @Tag("KV-16")
    void revisionFiltersApplyBeforeLimit() {
        for (String key : "a b c d".split(" ")) fixture.put(key, key);
        fixture.put("a", "2");
        assertEquals("a d", fixture.keys(all().modRevisionBetween(5, 0)));
        assertEquals("b c", fixture.keys(all().modRevisionBetween(0, 4)));
        assertEquals("a b", fixture.keys(all().createRevisionBetween(0, 3)));
        assertEquals("c", fixture.keys(all().createRevisionBetween(4, 4)));
        assertEquals("c", fixture.keys(all().modRevisionBetween(4, 0).createRevisionBetween(3, 4)));
        RangeResult limitedResult = fixture.range(all().createRevisionBetween(3, 0).limit(1));
        assertTrue(limitedResult.more());
        assertEquals(4, limitedResult.count());
        assertEquals("b", text(limitedResult.kvs().getFirst().key()));
    }

    @Test
    @Tag("KV-17")
    @Tag("KV-18")
    @Tag("KV-20")
    @Tag("ER-10")
    void readsPastRevisionsAndRejectsFutureOnes() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        assertEquals("a=1", fixture.content(2));
        assertEquals("", fixture.content(1));
        assertEquals("a=2", fixture.content(-5));
        assertEquals(3, fixture.range(all().atRevision(2)).revision());
        fixture.assertRejected(EtcdError.FUTURE_REVISION, all().atRevision(4));
        fixture.assertRejected(EtcdError.FUTURE_REVISION, get("b").atRevision(4).countOnly());
    }

    @Test
    @Tag("SE-15")
    @Tag("SE-16")
    @Tag("SE-17")
    void storesArbitraryBytes() {
        byte[] key = {0, (byte) 0xff, 'x', (byte) 0x80};
        byte[] value = {(byte) 0xc3, 0x28, 0, (byte) 0xff};
        fixture.apply(new Command.Put(key, value, 0));
        fixture.put("empty", "");
        fixture.restart();
        KeyValue kv = fixture.state.kv().range(RangeQuery.single(key)).kvs().getFirst();
        assertArrayEquals(key, kv.key());
        assertArrayEquals(value, kv.value());
        assertEquals(0, fixture.range(get("empty")).kvs().getFirst().value().length);
        // Values sort as unsigned bytes.
        fixture.put("ascii", "z");
        RangeResult sorted = fixture.range(all().sort(SortTarget.VALUE, SortOrder.DESCEND));
        assertArrayEquals(value, sorted.kvs().getFirst().value());
    }

    @Test
    void crashDiscardsUncommittedChanges() {
        fixture.put("a", "1");
        fixture.commit();
        fixture.put("a", "2");
        fixture.crash();
        assertEquals("a=1", fixture.content(0));
        assertEquals(1, fixture.state.applied().index());
        assertEquals(2, fixture.state.revision());
    }

    @Test
    void commitCanBeRetriedAfterFullDisk() {
        fixture.put("a", "1");
        fixture.store.failCommits(true);
        assertThrows(
                io.quorate.spi.storage.StorageException.NoSpaceException.class,
                () -> fixture.commit());
        assertEquals("a=1", fixture.content(0));
        fixture.store.failCommits(false);
        fixture.restart();
        assertEquals("a=1", fixture.content(0));
    }
}
