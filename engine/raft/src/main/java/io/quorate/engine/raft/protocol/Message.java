package io.quorate.engine.raft.protocol;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;

/**
 * A message between members, or between a member and its local storage. {@link MessageType} lists
 * the fields that each type uses; the others are zero, empty or null.
 *
 * @param type the message type
 * @param to the receiver
 * @param from the sender
 * @param term the sender's term, or 0 for local messages
 * @param logTerm the term of the entry at {@code index}
 * @param index the index preceding {@code entries}, or the acknowledged index
 * @param entries the log entries
 * @param commit the sender's commit index
 * @param vote the vote to persist, in STORAGE_APPEND
 * @param snapshot the snapshot, or null
 * @param reject whether the request was rejected
 * @param rejectHint the index to try next after a rejection; in an APP, see {@link #announcedIndex}
 * @param context opaque bytes that the response echoes
 * @param responses in storage messages, the messages to deliver when the work is done
 */
public record Message(
        MessageType type,
        long to,
        long from,
        long term,
        long logTerm,
        long index,
        List<Entry> entries,
        long commit,
        long vote,
        @Nullable Snapshot snapshot,
        boolean reject,
        long rejectHint,
        byte[] context,
        List<Message> responses) {
    /** The ID of the local log writer, to which STORAGE_APPEND messages are addressed. */
    public static final long APPEND_THREAD = -1L;

    /** The ID of the local state machine, to which STORAGE_APPLY messages are addressed. */
    public static final long APPLY_THREAD = -2L;

    /**
     * Returns the snapshot of a message that is known to have one, such as a validated SNAP.
     *
     * @throws NullPointerException if the message has no snapshot
     */
    public Snapshot requireSnapshot() {
        return requireNonNull(snapshot);
    }

    /**
     * Returns whether this is an APP that only carries the commit index and gets no response unless
     * it is rejected.
     */
    public boolean isCommitNotice() {
        return type == MessageType.APP
                && Arrays.equals(context, MessageFactory.COMMIT_NOTICE_CONTEXT);
    }

    /**
     * Returns the index up to which the receiver of an APP may commit the entries that are durable
     * in its own log, or 0 (ADR 46).
     */
    public long announcedIndex() {
        return rejectHint;
    }

    /** Returns whether the sender of an APP_RESP acts on {@link #announcedIndex}. */
    public boolean acceptsAnnouncements() {
        return Arrays.equals(context, MessageFactory.ACCEPTS_ANNOUNCEMENTS_CONTEXT);
    }

    /** Returns a copy of this APP with the given {@link #announcedIndex}. */
    public Message withAnnouncedIndex(long announcedIndex) {
        if (announcedIndex == rejectHint) return this;
        return new Message(
                type,
                to,
                from,
                term,
                logTerm,
                index,
                entries,
                commit,
                vote,
                snapshot,
                reject,
                announcedIndex,
                context,
                responses);
    }

    /** Returns a copy of this message with the given responses. */
    public Message withResponses(List<Message> newResponses) {
        return new Message(
                type,
                to,
                from,
                term,
                logTerm,
                index,
                entries,
                commit,
                vote,
                snapshot,
                reject,
                rejectHint,
                context,
                newResponses);
    }

    /** Returns a copy of this message with the given entries. */
    public Message withEntries(List<Entry> newEntries) {
        return new Message(
                type,
                to,
                from,
                term,
                logTerm,
                index,
                newEntries,
                commit,
                vote,
                snapshot,
                reject,
                rejectHint,
                context,
                responses);
    }
}
