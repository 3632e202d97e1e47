package io.quorate.engine.node.witness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.witness.Timeline.Fork;
import io.quorate.engine.raft.protocol.EntryId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

class TimelineTest {
    private static final Timeline ROOT = Timeline.root(10);

    /** Data directories have this encoding, so it must stay readable. */
    @Test
    void encodingIsStableAndHasAnExactLength() {
        Timeline timeline = ROOT.fork(fork(9)).asDiverged();
        byte[] bytes =
                HexFormat.of()
                        .parseHex("%016x01%016x%016x%016x%016x%016x".formatted(10, 1, 9, 4, 3, 20));
        assertEquals(ByteBuffer.wrap(bytes), timeline.encode().asReadOnlyByteBuffer());
        assertEquals(timeline, Timeline.decode(ByteBuffer.wrap(bytes)));
        for (int length = 0; length < 2 * bytes.length; length++) {
            if (length == bytes.length) continue;
            ByteBuffer other = ByteBuffer.wrap(Arrays.copyOf(bytes, length));
            assertThrows(IllegalArgumentException.class, () -> Timeline.decode(other));
        }
    }

    @Test
    void includesOnlyItselfAndItsAncestors() {
        Timeline parent = ROOT.fork(fork(2));
        Timeline child = parent.fork(fork(3));
        assertTrue(child.includes(ROOT) && child.includes(parent) && child.includes(child));
        assertFalse(parent.includes(child));
        assertFalse(child.includes(ROOT.fork(fork(4))));
        assertFalse(child.includes(parent.fork(fork(4))));
        assertEquals(fork(2), child.forkFrom(ROOT));
        assertEquals(fork(3), child.forkFrom(parent));
    }

    @Test
    void peerCanFollowAfterMoreForksThanAreKept() {
        Timeline ancestor = ROOT.fork(fork(2));
        Timeline latest = ancestor;
        for (int i = 0; i < Timeline.MAX_FORKS + 5; i++) latest = latest.fork(fork(100 + i));
        assertEquals(latest, Timeline.decode(latest.encode().asReadOnlyByteBuffer()));
        assertTrue(latest.includes(ancestor));
        assertEquals(fork(105), latest.forkFrom(ancestor));
    }

    @ParameterizedTest
    @CsvSource({
        "3, 20, 3, true",
        "2, 19, 4, true",
        "3, 21, 3, false",
        "2, 21, 2, false",
        "4, 19, 4, false",
        "3, 10, 5, false"
    })
    void forkCoversCommittedEntriesAndTerms(
            long commitTerm, long commitIndex, long lastTerm, boolean expected) {
        assertEquals(
                expected,
                fork(2).covers(new EntryId(commitTerm, commitIndex), new EntryId(lastTerm, 30)));
    }

    private static Fork fork(long id) {
        return new Fork(id, 4, new EntryId(3, 20));
    }
}
