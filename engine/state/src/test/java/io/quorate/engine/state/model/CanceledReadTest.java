package io.quorate.engine.state.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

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
                                fixture.state.range(
                                        allKeysQuery, () -> polls.incrementAndGet() == 10));

        assertEquals(EtcdError.CANCELED, exception.error());
        assertEquals(10, polls.get());
        assertEquals(KEY_COUNT, fixture.state.range(allKeysQuery, () -> false).count());
    }

    @Test
    void canceledTransactionStopsAtItsNextCompareOrRange() {
        fixture.put("k", "v");
        var compare =
                new Command.Compare(
                        Requests.bytes("a"),
                        Requests.bytes("z"),
                        Command.Target.VERSION,
                        Command.CompareResult.GREATER,
                        0,
                        new byte[0]);
        List<Command.Op> ranges =
                Collections.nCopies(5, new Command.RangeOp(Requests.all().build()));
        var txn = new Command.Txn(Collections.nCopies(5, compare), ranges, List.of());

        for (int cancelAt : new int[] {3, 8}) {
            AtomicInteger polls = new AtomicInteger();
            EtcdException exception =
                    assertThrows(
                            EtcdException.class,
                            () ->
                                    fixture.state.txn(
                                            txn,
                                            1 << 20,
                                            () -> polls.incrementAndGet() == cancelAt));

            assertEquals(EtcdError.CANCELED, exception.error());
            assertEquals(cancelAt, polls.get());
        }
    }
}
