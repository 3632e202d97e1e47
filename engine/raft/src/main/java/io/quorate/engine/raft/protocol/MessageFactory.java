package io.quorate.engine.raft.protocol;

import org.jspecify.annotations.Nullable;

import java.util.List;

/** Creates each type of message with the fields that it uses. */
public final class MessageFactory {
    static final byte[] COMMIT_NOTICE_CONTEXT = {1};
    static final byte[] ACCEPTS_ANNOUNCEMENTS_CONTEXT = {1};
    private static final byte[] NO_CONTEXT = new byte[0];

    private MessageFactory() {}

    /** Returns a message without a payload. */
    public static Message withoutPayload(MessageType type, long to, long from, long term) {
        return create(type, to, from, term, 0, 0, List.of(), 0, null, false, 0, NO_CONTEXT);
    }

    /** Returns an empty append that gets no response unless it is rejected. */
    public static Message commitNotice(
            long to, long from, long term, EntryId previous, long commit) {
        return create(
                MessageType.APP,
                to,
                from,
                term,
                previous.term(),
                previous.index(),
                List.of(),
                commit,
                null,
                false,
                0,
                COMMIT_NOTICE_CONTEXT);
    }

    public static Message append(
            long to, long from, long term, EntryId previous, List<Entry> entries, long commit) {
        return create(
                MessageType.APP,
                to,
                from,
                term,
                previous.term(),
                previous.index(),
                entries,
                commit,
                null,
                false,
                0,
                NO_CONTEXT);
    }

    public static Message appendAccepted(long to, long from, long term, long index) {
        return appendAccepted(to, from, term, index, false);
    }

    /** Returns an APP_RESP with the given {@link Message#acceptsAnnouncements}. */
    public static Message appendAccepted(
            long to, long from, long term, long index, boolean acceptsAnnouncements) {
        byte[] context = acceptsAnnouncements ? ACCEPTS_ANNOUNCEMENTS_CONTEXT : NO_CONTEXT;
        return create(
                MessageType.APP_RESP,
                to,
                from,
                term,
                0,
                index,
                List.of(),
                0,
                null,
                false,
                0,
                context);
    }

    public static Message appendRejected(long to, long from, long term, long index, EntryId hint) {
        return create(
                MessageType.APP_RESP,
                to,
                from,
                term,
                hint.term(),
                index,
                List.of(),
                0,
                null,
                true,
                hint.index(),
                NO_CONTEXT);
    }

    public static Message snapshot(long to, long from, long term, Snapshot snapshot) {
        return create(
                MessageType.SNAP,
                to,
                from,
                term,
                0,
                0,
                List.of(),
                0,
                snapshot,
                false,
                0,
                NO_CONTEXT);
    }

    public static Message heartbeat(long to, long from, long term, long commit, byte[] context) {
        return create(
                MessageType.HEARTBEAT,
                to,
                from,
                term,
                0,
                0,
                List.of(),
                commit,
                null,
                false,
                0,
                context);
    }

    /**
     * Returns a HEARTBEAT_RESP.
     *
     * @param applied the sender's applied index, or 0 to omit it as etcd does
     */
    public static Message heartbeatResponse(
            long to, long from, long term, long applied, byte[] context) {
        return create(
                MessageType.HEARTBEAT_RESP,
                to,
                from,
                term,
                0,
                applied,
                List.of(),
                0,
                null,
                false,
                0,
                context);
    }

    /** Returns a VOTE or PRE_VOTE. */
    public static Message voteRequest(
            MessageType type, long to, long from, long term, EntryId last, byte[] context) {
        return create(
                type,
                to,
                from,
                term,
                last.term(),
                last.index(),
                List.of(),
                0,
                null,
                false,
                0,
                context);
    }

    /** Returns a VOTE_RESP or PRE_VOTE_RESP. */
    public static Message voteResponse(
            MessageType type, long to, long from, long term, boolean reject) {
        return create(type, to, from, term, 0, 0, List.of(), 0, null, reject, 0, NO_CONTEXT);
    }

    /** Returns a PROP. It has no term, because any leader may accept it. */
    public static Message propose(long to, long from, List<Entry> entries) {
        return propose(to, from, 0, entries);
    }

    /**
     * Returns a PROP.
     *
     * @param term the only term in which the entries may be appended, or 0 for any
     */
    public static Message propose(long to, long from, long term, List<Entry> entries) {
        return create(
                MessageType.PROP, to, from, term, 0, 0, entries, 0, null, false, 0, NO_CONTEXT);
    }

    /**
     * Returns a READ_INDEX, whose context is the data of its only entry.
     *
     * @param senderTerm the sender's term at a time after the read began, or 0 if unknown. It is
     *     sent as logTerm, because etcd forwards the message only if its term is 0
     */
    public static Message readIndex(long to, long from, long senderTerm, List<Entry> context) {
        return create(
                MessageType.READ_INDEX,
                to,
                from,
                0,
                senderTerm,
                0,
                context,
                0,
                null,
                false,
                0,
                NO_CONTEXT);
    }

    public static Message readIndexResponse(
            long to, long from, long term, long index, List<Entry> context) {
        return create(
                MessageType.READ_INDEX_RESP,
                to,
                from,
                term,
                0,
                index,
                context,
                0,
                null,
                false,
                0,
                NO_CONTEXT);
    }

    public static Message snapshotStatus(long from, boolean failed) {
        return create(
                MessageType.SNAP_STATUS,
                0,
                from,
                0,
                0,
                0,
                List.of(),
                0,
                null,
                failed,
                0,
                NO_CONTEXT);
    }

    public static Message storageAppend(
            long from,
            HardState hardState,
            List<Entry> entries,
            @Nullable Snapshot snapshot,
            List<Message> responses) {
        return new Message(
                MessageType.STORAGE_APPEND,
                Message.APPEND_THREAD,
                from,
                hardState.term(),
                0,
                0,
                entries,
                hardState.commit(),
                hardState.vote(),
                snapshot,
                false,
                0,
                NO_CONTEXT,
                responses);
    }

    /**
     * Returns the response to a STORAGE_APPEND. {@code last} is the last stable entry, or (0, 0) if
     * there is none.
     */
    public static Message storageAppendResponse(
            long to, long term, EntryId last, @Nullable Snapshot snapshot) {
        return create(
                MessageType.STORAGE_APPEND_RESP,
                to,
                Message.APPEND_THREAD,
                term,
                last.term(),
                last.index(),
                List.of(),
                0,
                snapshot,
                false,
                0,
                NO_CONTEXT);
    }

    public static Message storageApply(long from, List<Entry> entries, List<Message> responses) {
        return new Message(
                MessageType.STORAGE_APPLY,
                Message.APPLY_THREAD,
                from,
                0,
                0,
                0,
                entries,
                0,
                0,
                null,
                false,
                0,
                NO_CONTEXT,
                responses);
    }

    public static Message storageApplyResponse(long to, List<Entry> entries) {
        return create(
                MessageType.STORAGE_APPLY_RESP,
                to,
                Message.APPLY_THREAD,
                0,
                0,
                0,
                entries,
                0,
                null,
                false,
                0,
                NO_CONTEXT);
    }

    private static Message create(
            MessageType type,
            long to,
            long from,
            long term,
            long logTerm,
            long index,
            List<Entry> entries,
            long commit,
            @Nullable Snapshot snapshot,
            boolean reject,
            long rejectHint,
            byte[] context) {
        return new Message(
                type,
                to,
                from,
                term,
                logTerm,
                index,
                entries,
                commit,
                0,
                snapshot,
                reject,
                rejectHint,
                context,
                List.of());
    }
}
