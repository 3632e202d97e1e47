package io.quorate.engine.raft;

import io.quorate.engine.raft.confchange.ConfChanger;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.raft.tracker.ProgressTracker;

import java.util.List;
import java.util.stream.Stream;

/**
 * Validates messages from the network before they are passed to {@link RawNode#step}, which assumes
 * a correct sender and throws otherwise. Thread-safe.
 *
 * <p>The checks need no Raft state and reject only what no correct member sends. They do not make
 * Raft tolerate Byzantine members.
 */
public final class PeerMessageValidator {
    /** Terms and indexes are below this, so that signed arithmetic on them cannot overflow. */
    private static final long TERM_AND_INDEX_LIMIT = 1L << 62;

    /**
     * Limits the size of a snapshot's configuration, because the time to restore it grows more than
     * quadratically with the number of members.
     */
    private static final int MAX_MEMBERS = 1024;

    /**
     * Limits the contexts that responses echo. Those of etcd and of this server have a few bytes.
     */
    private static final int MAX_CONTEXT_BYTES = 256;

    private PeerMessageValidator() {}

    /**
     * Checks a message that a peer sent.
     *
     * @param hasSnapshotBody whether a snapshot body came with it, which is true for SNAP only
     * @throws IllegalArgumentException if the message must be dropped
     */
    public static void validate(Message m, boolean hasSnapshotBody) {
        MessageType type = m.type();
        require(!type.isLocal() && type != MessageType.FORGET_LEADER, m, "is a local message");
        require(
                hasSnapshotBody == (type == MessageType.SNAP),
                m,
                hasSnapshotBody ? "has a snapshot body" : "has no snapshot body");
        require(isMemberId(m.from()), m, "has a reserved sender ID");
        // These message types keep their original sender when they are forwarded, so a member may
        // receive its own message.
        boolean forwardable =
                type == MessageType.PROP
                        || type == MessageType.READ_INDEX
                        || type == MessageType.TRANSFER_LEADER;
        require(forwardable || m.from() != m.to(), m, "has the receiver as its sender");
        require(forwardable || m.term() != 0, m, "has no term");
        require(
                inRange(m.term() | m.logTerm() | m.index() | m.commit() | m.rejectHint()),
                m,
                "has a term or index out of range");
        require(m.context().length <= MAX_CONTEXT_BYTES, m, "has an oversized context");
        require(hasSnapshotBody || m.snapshot() == null, m, "has snapshot metadata");
        switch (type) {
            case PROP -> require(!m.entries().isEmpty(), m, "has no entries");
            case READ_INDEX, READ_INDEX_RESP -> {
                require(m.entries().size() == 1, m, "needs exactly one entry");
                require(
                        Entry.dataBytes(m.entries()) <= MAX_CONTEXT_BYTES,
                        m,
                        "has an oversized context");
            }
            case APP -> checkEntries(m);
            default -> require(m.entries().isEmpty(), m, "has entries");
        }
        if (hasSnapshotBody) checkSnapshot(m);
    }

    /**
     * Checks that the entries are consecutive from the message's index, and that their terms never
     * decrease.
     */
    private static void checkEntries(Message m) {
        long index = m.index();
        long term = m.logTerm();
        for (Entry entry : m.entries()) {
            require(entry.index() == ++index, m, "has entries that are not consecutive");
            require(entry.term() >= term && entry.term() <= m.term(), m, "has terms out of order");
            term = entry.term();
        }
    }

    private static void checkSnapshot(Message m) {
        require(m.snapshot() != null, m, "has no snapshot metadata");
        Snapshot snapshot = m.requireSnapshot();
        require(
                inRange(snapshot.index() | snapshot.term()) && snapshot.term() <= m.term(),
                m,
                "has a snapshot term or index out of range");
        require(isValid(snapshot.conf()), m, "has an invalid membership");
    }

    private static boolean isValid(ConfState conf) {
        List<Long> ids =
                Stream.of(
                                conf.voters(),
                                conf.learners(),
                                conf.votersOutgoing(),
                                conf.learnersNext())
                        .flatMap(List::stream)
                        .toList();
        if (ids.size() > MAX_MEMBERS || !ids.stream().allMatch(PeerMessageValidator::isMemberId)) {
            return false;
        }
        var tracker = new ProgressTracker(1, 0);
        try {
            ConfChanger.restore(tracker, 0, conf);
        } catch (ConfChanger.InvalidChangeException e) {
            return false;
        }
        return tracker.membership().toConfState().equals(conf);
    }

    private static boolean isMemberId(long id) {
        return id != Raft.NONE && !RawNode.isLocalTarget(id);
    }

    /**
     * Checks the bitwise OR of several numbers, which is in range if and only if each of them is.
     */
    private static boolean inRange(long combinedBits) {
        return combinedBits >= 0 && combinedBits < TERM_AND_INDEX_LIMIT;
    }

    private static void require(boolean valid, Message m, String problem) {
        if (!valid) throw new IllegalArgumentException(m.type().wireName() + " " + problem);
    }
}
