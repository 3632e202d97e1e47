package io.quorate.engine.node.witness;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.witness.WitnessStore.Versioned;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** Fuzz targets for the timelines that peers send, and the records of a witness store. */
class WitnessFuzzTest {
    private static final Timeline OWN = withForks(2);

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void timeline(byte[] input) {
        Timeline other = Timeline.decode(ByteBuffer.wrap(input));
        assertDoesNotThrow(() -> {
            assertEquals(other, Timeline.decode(other.encode().asReadOnlyByteBuffer()));
            // The Raft thread makes these comparisons, so an exception would stop the member.
            assertTrue(other.includes(other));
            if (!OWN.includes(other) && other.includes(OWN)) other.forkFrom(OWN);
        });
    }

    static List<byte[]> timelineSeeds() {
        return Stream.of(
                        Timeline.NONE,
                        OWN.asDiverged(),
                        withForks(3),
                        withForks(Timeline.MAX_FORKS + 1))
                .map(timeline -> timeline.encode().toByteArray())
                .toList();
    }

    private static Timeline withForks(int count) {
        Timeline timeline = Timeline.root(2);
        for (int i = 0; i < count; i++) {
            timeline = timeline.fork(new Timeline.Fork(2 + i, 3, new EntryId(3, 9)));
        }
        return timeline;
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, maxLength = 256)
    void value(byte[] input) {
        WitnessRecord parsed = parse(new String(input, StandardCharsets.UTF_8));
        String value =
                WitnessRecord.format(parsed.state(), parsed.writerId(), parsed.position(), 1);
        assertEquals(parsed, assertDoesNotThrow(() -> parse(value)));
    }

    static List<String> valueSeeds() {
        return List.of("1 enrolling a 1", "2 free a 1 0 0", "2 held 8e9e05c52164694d 3fa1 7 1c2");
    }

    private static WitnessRecord parse(String value) {
        return WitnessRecord.parse(new Versioned(value, "v"));
    }
}
