package io.quorate.engine.node.witness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.witness.WitnessRecord.State;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.spi.witness.WitnessStore.Versioned;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WitnessRecordTest {
    /** Stores have these values, so they must stay readable. */
    @ParameterizedTest
    @CsvSource({
        "ENROLLING, 1, 0, 0, 0, 2 enrolling 1 0 0 0",
        "ENROLLED, 255, 16, 0, 0, 2 enrolled ff 10 0 0",
        "FREE, -1, 1, 0, 0, 2 free ffffffffffffffff 1 0 0",
        "HELD, 10, -1, 0, 0, 2 held a ffffffffffffffff 0 0",
        "HELD, 10, 1, 11, 256, 2 held a 1 b 100"
    })
    void formatIsStable(
            State state, long writerId, long nonce, long term, long index, String value) {
        var position = new EntryId(term, index);
        assertEquals(value, WitnessRecord.format(state, writerId, position, nonce));
        assertEquals(
                new WitnessRecord(state, writerId, position, "v"),
                WitnessRecord.parse(new Versioned(value, "v")));
    }

    @ParameterizedTest
    @CsvSource({
        "ENROLLING, 1, 1 enrolling 1 0",
        "ENROLLED, 255, 1 enrolled ff 10",
        "FREE, -1, 1 free ffffffffffffffff 1",
        "HELD, 10, 1 held a ffffffffffffffff"
    })
    void firstFormatStaysReadable(State state, long writerId, String value) {
        assertEquals(
                new WitnessRecord(state, writerId, WitnessRecord.NO_POSITION, "v"),
                WitnessRecord.parse(new Versioned(value, "v")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2 free a 1",
                "3 free a 1 1 1",
                "1 free a 1 1 1",
                "1 absent a 1",
                "1 free a",
                "1 free a 1 more",
                "1 free 10000000000000000 1",
                "<html>"
            })
    void malformedValueIsRejectedWithTheNextStep(String value) {
        var failure =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> WitnessRecord.parse(new Versioned(value, "v")));
        assertTrue(failure.getMessage().contains("--witness-url"), failure::getMessage);
    }
}
