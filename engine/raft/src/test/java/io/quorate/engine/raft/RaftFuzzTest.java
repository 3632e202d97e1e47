package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/** Fuzz targets for what the Raft core receives from peers. */
class RaftFuzzTest {
    private static final MessageType[] TYPES = MessageType.values();
    private static final long[] BOUNDARY_VALUES = {
        -1, -2, Long.MIN_VALUE, Long.MAX_VALUE, 1L << 61
    };
    private static final int TICK = 30;
    private static final int CAMPAIGN = 31;

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, saveGeneratedInputs = false)
    void confChange(byte[] input) {
        if (input.length == 0) return;
        EntryType type = input[0] == 0 ? EntryType.CONF_CHANGE : EntryType.CONF_CHANGE_V2;
        ConfChange change =
                ConfChangeCodec.decode(type, Arrays.copyOfRange(input, 1, input.length));
        byte[] encoded = ConfChangeCodec.encode(change);
        ConfChange decoded = assertDoesNotThrow(() -> ConfChangeCodec.decode(type, encoded));
        assertEquals(change.describe(), decoded.describe());
        assertArrayEquals(change.context(), decoded.context());
    }

    static List<byte[]> confChangeSeeds() {
        return List.of(
                new byte[] {0, 8, 7, 16, 3, 24, 4, 34, 2, '{', '}'},
                new byte[] {1, 8, 1, 18, 4, 8, 1, 16, 2, 18, 2, 16, 4});
    }

    /**
     * Steps arbitrary messages into one member of three; the first byte selects the member and the
     * settings. Each further part is a message, an election timeout or a campaign.
     */
    @FuzzTarget(maxLength = 256, saveGeneratedInputs = false)
    void peerMessages(byte[] input) throws ProposalDroppedException {
        List<byte[]> parts = FuzzInputs.split(input);
        int options = new FieldReader(parts.getFirst()).readByte();
        var group =
                new TestGroup(
                        3,
                        c ->
                                TestGroup.withOptions(
                                        c, (options & 2) != 0, (options & 4) != 0, true));
        group.elect(1).propose("a");
        group.stabilize();
        TestGroup.Member member = group.get(1 + (options & 1));
        if ((options & 8) != 0) member.compact();
        for (byte[] part : parts.subList(1, parts.size())) {
            var fields = new FieldReader(part);
            int kind = fields.readByte() % 32;
            if (kind == TICK) member.expireElectionTimeout();
            if (kind == CAMPAIGN) member.node.campaign();
            if (kind < TYPES.length) {
                validateAndStep(member, fields.readMessage(TYPES[kind], member.id));
            }
            while (member.node.hasReady()) handleReady(member);
        }
    }

    static List<byte[]> peerMessagesSeeds() {
        // Type, sender, term, log term, index, commit, reject, hint, snapshot, entries.
        byte[] append = {3, 1, 2, 2, 3, 4, 0, 0, 0, 1, 2, 4, 0};
        byte[] snapshot = {7, 1, 2, 0, 0, 0, 0, 0, 1, 9, 2, 14, 0, 0, 0, 0};
        byte[] proposal = {2, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 1, 2, 24, 4};
        byte[] acknowledgement = {4, 2, 2, 0, 4};
        byte[] vote = {6, 3, 3};
        return List.of(
                FuzzInputs.join(List.of(new byte[] {1}, append, snapshot)),
                FuzzInputs.join(List.of(new byte[] {8}, proposal, acknowledgement)),
                FuzzInputs.join(List.of(new byte[] {1}, new byte[] {CAMPAIGN}, vote)));
    }

    private static void validateAndStep(TestGroup.Member member, Message message) {
        // Raft deliberately throws if a heartbeat shows that this member lost acknowledged entries.
        boolean logLost = message.commit() > member.node.raft.log.lastIndex();
        if (message.type() == MessageType.HEARTBEAT && logLost) return;
        try {
            PeerMessageValidator.validate(message, message.type() == MessageType.SNAP);
        } catch (IllegalArgumentException e) {
            return;
        }
        try {
            member.node.step(message);
        } catch (ProposalDroppedException e) {
            // A forwarded proposal may be dropped.
        }
    }

    private static void handleReady(TestGroup.Member member) {
        Ready ready = member.node.ready();
        if (ready.hardState() != null) {
            assertTrue(ready.hardState().term() >= member.storage.hardState().term());
            member.storage.setHardState(ready.hardState());
        }
        if (ready.snapshot() != null) member.storage.applySnapshot(ready.snapshot());
        member.storage.append(ready.entries());
        for (Message message : ready.messages()) {
            assertFalse(RawNode.isLocalTarget(message.to()) || message.to() == member.id);
        }
        for (Entry entry : ready.committedEntries()) {
            if (entry.type() == EntryType.NORMAL) continue;
            try {
                member.node.applyConfChange(ConfChangeCodec.decode(entry));
            } catch (IllegalArgumentException e) {
                // The state machine rejects such a change before Raft sees it.
            }
        }
        member.node.advance(ready);
    }

    /** Reads a message with one byte per field, so that terms and indexes often match the log. */
    private static final class FieldReader {
        private final ByteBuffer in;

        FieldReader(byte[] part) {
            in = ByteBuffer.wrap(part);
        }

        int readByte() {
            return in.hasRemaining() ? in.get() & 0xff : 0;
        }

        long readNumber() {
            int value = readByte();
            return value < 0xe0 ? value % 16 : BOUNDARY_VALUES[value % BOUNDARY_VALUES.length];
        }

        byte[] readBytes() {
            byte[] bytes = new byte[Math.min(readByte() % 16, in.remaining())];
            in.get(bytes);
            return bytes;
        }

        List<Long> readIds() {
            int mask = readByte();
            return LongStream.range(0, 6).filter(id -> (mask >> id & 1) != 0).boxed().toList();
        }

        Message readMessage(MessageType type, long to) {
            long from = readNumber();
            long term = readNumber();
            long logTerm = readNumber();
            long index = readNumber();
            long commit = readNumber();
            boolean reject = readByte() % 2 != 0;
            long hint = readNumber();
            Snapshot snapshot = readByte() % 2 == 0 ? null : readSnapshot();
            List<Entry> entries = new ArrayList<>();
            for (int count = readByte() % 4; count > 0; count--) {
                entries.add(
                        new Entry(
                                readNumber(),
                                readNumber(),
                                EntryType.values()[readByte() % 3],
                                readBytes()));
            }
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
                    hint,
                    readBytes(),
                    List.of());
        }

        private Snapshot readSnapshot() {
            return new Snapshot(
                    readNumber(),
                    readNumber(),
                    new ConfState(readIds(), readIds(), readIds(), readIds(), readByte() % 2 != 0),
                    new byte[0]);
        }
    }
}
