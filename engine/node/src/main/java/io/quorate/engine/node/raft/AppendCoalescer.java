package io.quorate.engine.node.raft;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;

import java.util.ArrayList;
import java.util.List;

/**
 * Merges consecutive appends to the same follower. Raft emits one append for each proposal message
 * and for each new commit index. A follower that received them separately would start an fsync for
 * the first and need another for the rest.
 */
final class AppendCoalescer {
    private AppendCoalescer() {}

    /** Returns equivalent messages, in the same order for each receiver. */
    static List<Message> coalesce(List<Message> messages, long maxBytes) {
        if (messages.size() < 2) return messages;
        List<Message> result = new ArrayList<>(messages.size());
        for (Message message : messages) {
            int previous = message.type() == MessageType.APP ? lastTo(result, message.to()) : -1;
            if (previous >= 0 && canMerge(result.get(previous), message, maxBytes)) {
                result.set(previous, merge(result.get(previous), message));
            } else {
                result.add(message);
            }
        }
        return result;
    }

    /** Returns the position of the last message to a member, or -1. */
    private static int lastTo(List<Message> messages, long to) {
        int position = messages.size() - 1;
        while (position >= 0 && messages.get(position).to() != to) position--;
        return position;
    }

    /** A leader never changes its log within a term, so adjacent indexes imply matching terms. */
    private static boolean canMerge(Message first, Message second, long maxBytes) {
        return first.type() == MessageType.APP
                && first.term() == second.term()
                && first.index() + first.entries().size() == second.index()
                && Entry.heapBytes(first.entries()) + Entry.heapBytes(second.entries()) <= maxBytes;
    }

    private static Message merge(Message first, Message second) {
        // The second has the same position and indexes that are at least as high.
        if (first.isCommitNotice()) return second;
        List<Entry> entries = new ArrayList<>(first.entries());
        entries.addAll(second.entries());
        return MessageFactory.append(
                        first.to(),
                        first.from(),
                        first.term(),
                        new EntryId(first.logTerm(), first.index()),
                        entries,
                        second.commit())
                .withAnnouncedIndex(second.announcedIndex());
    }
}
