package io.quorate.engine.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

class EventHistoryTest {
    private final EventHistory history = new EventHistory(0, 0);
    private final List<EventHistory.Node> nodes = new ArrayList<>();

    private void appendRevisions(long from, long to) {
        if (nodes.isEmpty()) nodes.add(history.oldest());
        for (long revision = from; revision <= to; revision++) {
            history.append(revision, List.of());
            nodes.add(history.newest());
        }
    }

    @Test
    void evictedNodesAreUnlinked() {
        appendRevisions(1, 5);
        history.onCommitted();
        assertEquals(5, history.oldest().revision);
        for (EventHistory.Node node : nodes) assertNull(node.next);
        appendRevisions(6, 6);
        assertSame(history.newest(), nodes.get(5).next);
    }

    @Test
    void retainedRevisionsStayLinkedUntilReleased() {
        appendRevisions(1, 5);
        history.retainAfter(3);
        history.onCommitted();
        assertEquals(3, history.oldest().revision);
        assertNull(nodes.get(2).next);
        assertSame(nodes.get(4), nodes.get(3).next);
        history.retainAfter(Long.MAX_VALUE);
        history.onCommitted();
        assertEquals(5, history.oldest().revision);
        assertNull(nodes.get(3).next);
    }

    @Test
    void retentionIsBounded() {
        history.retainAfter(0);
        for (long revision = 1; revision <= 100_000; revision++) {
            history.append(revision, List.of());
        }
        history.onCommitted();
        long retainedRevisions = history.newest().revision - history.oldest().revision;
        assertEquals(EventHistory.MAX_RETAINED_BYTES / history.newest().bytes, retainedRevisions);
    }
}
