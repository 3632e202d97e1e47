package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.node.runtime.FlowLimits;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.LongStream;

class AppendCoalescerTest {
    private static final long MAX_BYTES = FlowLimits.DEFAULTS.maxMergedBytes();
    private static final long TERM = 3;
    private static final byte[] DATA = new byte[1 << 10];

    /** Returns an append of the entries after {@code previous} up to {@code last}. */
    private static Message append(long to, long previous, long last, long commit) {
        List<Entry> entries =
                LongStream.rangeClosed(previous + 1, last)
                        .mapToObj(index -> new Entry(TERM, index, EntryType.NORMAL, DATA))
                        .toList();
        return MessageFactory.append(to, 1, TERM, new EntryId(TERM, previous), entries, commit);
    }

    private static Message notice(long last, long commit) {
        return MessageFactory.commitNotice(2, 1, TERM, new EntryId(TERM, last), commit);
    }

    @Test
    void adjacentAppendsAreMergedForEachFollower() {
        assertEquals(
                List.of(append(2, 5, 9, 5), append(3, 4, 9, 5)),
                coalesce(
                        List.of(
                                append(2, 5, 7, 4),
                                append(3, 4, 7, 4),
                                append(2, 7, 9, 5),
                                append(3, 7, 9, 5))));
    }

    @Test
    void mergedAppendIsAcknowledgedUnlessAllPartsAreCommitNotices() {
        assertEquals(
                List.of(append(2, 5, 7, 5)), coalesce(List.of(notice(5, 5), append(2, 5, 7, 5))));
        assertEquals(
                List.of(append(2, 5, 7, 5)), coalesce(List.of(append(2, 5, 7, 4), notice(7, 5))));
        assertEquals(List.of(notice(7, 6)), coalesce(List.of(notice(7, 5), notice(7, 6))));
    }

    @Test
    void otherMessagesStaySeparate() {
        Message first = append(2, 5, 7, 4);
        Message laterTerm =
                MessageFactory.append(2, 1, TERM + 1, new EntryId(TERM, 7), List.of(), 4);
        Message heartbeat = MessageFactory.heartbeat(2, 1, TERM, 4, new byte[0]);
        long fullCount = MAX_BYTES / DATA.length;
        for (List<Message> messages :
                List.of(
                        List.of(first, append(2, 8, 9, 4)),
                        List.of(first, append(2, 6, 9, 4)),
                        List.of(first, append(3, 7, 9, 4)),
                        List.of(first, laterTerm),
                        List.of(first, heartbeat, append(2, 7, 9, 4)),
                        List.of(first, append(2, 7, 7 + fullCount, 4)))) {
            assertEquals(messages, coalesce(messages));
        }
    }

    private static List<Message> coalesce(List<Message> messages) {
        return AppendCoalescer.coalesce(messages, MAX_BYTES);
    }
}
