package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

final class RaftMessageCodecTest {
    @Test
    void randomMessagesRoundTrip() {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (int i = 0; i < 2000; i++) {
            Message message = randomMessage(random);
            byte[] bytes = RaftMessageCodec.encode(message);
            Message decoded = RaftMessageCodec.decode(bytes);
            assertEquals(message.type(), decoded.type());
            assertEquals(message.to(), decoded.to());
            assertEquals(message.from(), decoded.from());
            assertEquals(message.reject(), decoded.reject());
            assertEquals(message.rejectHint(), decoded.rejectHint());
            // Compare the encodings, because records compare arrays by identity.
            assertArrayEquals(bytes, RaftMessageCodec.encode(decoded));
        }
    }

    @Test
    void rejectsMalformedMessages() {
        assertRejected("", "has no type");
        assertRejected("0803 10", "truncated or malformed");
        assertRejected("0803 3a06 1005", "truncated or malformed");
        assertRejected("0803 00", "truncated or malformed");
        assertRejected("0863", "unknown message type 99");
        assertRejected("0803 3a02 0803", "unknown entry type 3");
        assertRejected("0803 3a02 2801", "unknown entry field 5");
    }

    @Test
    void usesRaftpbFieldNumbers() {
        var entry = new Entry(5, 8, EntryType.CONF_CHANGE, new byte[] {42});
        var conf = new ConfState(List.of(1L, 2L), List.of(3L), List.of(4L), List.of(5L), true);
        var snapshot = new Snapshot(9, 5, conf, new byte[] {43});
        var message =
                new Message(
                        MessageType.APP,
                        2,
                        1,
                        5,
                        4,
                        7,
                        List.of(entry),
                        6,
                        0,
                        snapshot,
                        true,
                        3,
                        new byte[] {44},
                        List.of());
        assertArrayEquals(
                parseHex(
                        "0803 1002 1801 2005 2804 3007 3a09 0801 1005 1808 22012a 4006"
                                + " 4a17 0a012b 1212 0a0c 0801 0802 1003 1804 2005 2801 1009 1805"
                                + " 5001 5803 62012c 6800"),
                RaftMessageCodec.encode(message));
    }

    @Test
    void emptySnapshotFromEtcd35DecodesAsNull() {
        Message heartbeat =
                RaftMessageCodec.decode(parseHex("0808 1002 4a0a 1208 0a02 2800 1000 1800"));
        assertEquals(MessageType.HEARTBEAT, heartbeat.type());
        assertNull(heartbeat.snapshot());
    }

    @Test
    void rejectsMessagesWhoseDecodedFormIsUnbounded() {
        assertRejected("0803" + "3a00".repeat((1 << 18) + 1), "too many entries");
        assertRejected("0807 4a04 12ffff01", "metadata is too large");
    }

    @Test
    void decodedOverheadCountsEmptyEntries() {
        byte[] message = parseHex("0803" + "3a00".repeat(1000));
        assertTrue(RaftMessageCodec.decodedOverhead(message) > 20L * message.length);
    }

    private static void assertRejected(String hexBytes, String reason) {
        var thrown =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> RaftMessageCodec.decode(parseHex(hexBytes)));
        assertTrue(thrown.getMessage().contains(reason), thrown.getMessage());
    }

    private static byte[] parseHex(String digits) {
        return HexFormat.of().parseHex(digits.replace(" ", ""));
    }

    private static Message randomMessage(Random random) {
        List<Entry> entries = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            EntryType type = EntryType.values()[random.nextInt(3)];
            entries.add(
                    new Entry(
                            randomLong(random),
                            randomLong(random),
                            type,
                            randomBytes(random, 3000)));
        }
        Snapshot snapshot =
                random.nextBoolean()
                        ? null
                        : new Snapshot(
                                randomLong(random) | 1,
                                randomLong(random),
                                new ConfState(
                                        randomIds(random),
                                        randomIds(random),
                                        randomIds(random),
                                        randomIds(random),
                                        random.nextBoolean()),
                                randomBytes(random, 50));
        MessageType[] types = MessageType.values();
        return new Message(
                types[random.nextInt(types.length)],
                random.nextLong(),
                random.nextLong(),
                randomLong(random),
                randomLong(random),
                randomLong(random),
                entries,
                randomLong(random),
                random.nextLong(),
                snapshot,
                random.nextBoolean(),
                randomLong(random),
                randomBytes(random, 20),
                List.of());
    }

    private static long randomLong(Random random) {
        return random.nextLong() >>> random.nextInt(64);
    }

    private static byte[] randomBytes(Random random, int lengthBound) {
        byte[] bytes = new byte[random.nextInt(lengthBound)];
        random.nextBytes(bytes);
        return bytes;
    }

    private static List<Long> randomIds(Random random) {
        return random.longs(random.nextInt(4)).boxed().toList();
    }
}
