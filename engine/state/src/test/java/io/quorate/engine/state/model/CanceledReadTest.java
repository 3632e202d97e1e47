package io.quorate.engine.state.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests the cancellation of reads. */
class CanceledReadTest {
    private static final int KEY_COUNT = 100;

    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    @Tag("KV-24")
    @Tag("ER-62")
    void canceledRangeStopsReadingRecords() {
        for (int i = 0; i < KEY_COUNT; i++) fixture.put("k%03d".formatted(i), "v");
        RangeQuery allKeysQuery = Requests.all().build();
        AtomicInteger polls = new AtomicInteger();

        EtcdException exception =
                assertThrows(
                        EtcdException.class,
                        () ->
                                fixture.state
                                        .kv()
                                        .range(allKeysQuery, () -> polls.incrementAndGet() == 10));

        assertEquals(EtcdError.CANCELED, exception.error());
        assertEquals(10, polls.get());
        assertEquals(KEY_COUNT, fixture.state.kv().range(allKeysQuery, () -> false).count());
    }

    @Test
    void canceledTransactionStopsAtItsNextCompareOrRange() {
        fixture.put("k", "v");
        var compare =
                Compare.newBuilder()
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setRangeEnd(ByteString.copyFromUtf8("z"))
                        .setTarget(CompareTarget.VERSION)
                        .setResult(CompareResult.GREATER)
                        .setVersion(0)
                        .build();
        List<Command.Op> ranges =
                Collections.nCopies(5, new Command.RangeOp(Requests.all().build()));
        var txn = new Command.Txn(Collections.nCopies(5, compare), ranges, List.of());

        for (int cancelAt : new int[] {3, 8}) {
            AtomicInteger polls = new AtomicInteger();
            EtcdException exception =
                    assertThrows(
                            EtcdException.class,
                            () ->
                                    fixture.state
                                            .kv()
                                            .txn(
                                                    txn,
                                                    1 << 20,
                                                    () -> polls.incrementAndGet() == cancelAt));

            assertEquals(EtcdError.CANCELED, exception.error());
            assertEquals(cancelAt, polls.get());
        }
    }
}
