package io.quorate.engine.node.leases;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.quorate.engine.node.LeaseTime;
import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Fuzz target for the lease requests that followers forward, and their responses. */
class LeaseMessagesFuzzTest {
    /** The first byte selects the message type. */
    @FuzzTarget(
            rejects = {IllegalArgumentException.class, IOException.class},
            maxLength = 256,
            saveGenerated = false)
    void message(byte[] input) throws IOException {
        if (input.length == 0) return;
        byte[] body = Arrays.copyOfRange(input, 1, input.length);
        switch (input[0] & 7) {
            case 0 -> LeaseMessages.renewed(body);
            case 1 -> LeaseMessages.ttl(body);
            case 2 -> LeaseMessages.asked(body);
            case 3 -> LeaseMessages.time(body);
            case 5 ->
                    assertArrayEquals(body, LeaseMessages.batch(LeaseMessages.batchTtls(body, 2)));
            default -> assertArrayEquals(body, LeaseMessages.batch(LeaseMessages.batchIds(body)));
        }
    }

    static List<byte[]> messageSeeds() {
        return List.of(
                typed(0, LeaseMessages.renewal(7)),
                typed(1, LeaseMessages.renewalAnswer(7, 60)),
                typed(2, LeaseMessages.question(7)),
                typed(3, LeaseMessages.answer(new LeaseTime(7, 60, 30), List.of(new byte[1]))),
                typed(4, LeaseMessages.batch(new long[] {7, 8})),
                typed(5, LeaseMessages.batch(new long[] {60, -1})));
    }

    private static byte[] typed(int type, byte[] body) {
        return ByteBuffer.allocate(1 + body.length).put((byte) type).put(body).array();
    }
}
