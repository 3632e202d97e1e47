package io.quorate.engine.service.peer;

import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Fuzz target for the lease requests that followers forward, and their responses. */
class LeaseMessageCodecFuzzTest {
    /** The first byte selects the message type. */
    @FuzzTarget(
            allowedExceptions = {IllegalArgumentException.class, IOException.class},
            maxLength = 256,
            saveGeneratedInputs = false)
    void message(byte[] input) throws IOException {
        if (input.length == 0) return;
        byte[] body = Arrays.copyOfRange(input, 1, input.length);
        switch (input[0] & 3) {
            case 0 -> LeaseMessageCodec.decodeRenewRequest(body);
            case 1 -> LeaseMessageCodec.decodeRenewResponse(body);
            case 2 -> LeaseMessageCodec.decodeTimeToLiveRequest(body);
            default -> LeaseMessageCodec.decodeTimeToLiveResponse(body);
        }
    }

    static List<byte[]> messageSeeds() {
        return List.of(
                withTypePrefix(0, LeaseMessageCodec.encodeRenewRequest(7)),
                withTypePrefix(1, LeaseMessageCodec.encodeRenewResponse(7, 60)),
                withTypePrefix(2, LeaseMessageCodec.encodeTimeToLiveRequest(7)),
                withTypePrefix(
                        3,
                        LeaseMessageCodec.encodeTimeToLiveResponse(
                                new LeaseTimeToLive(7, 60, 30), List.of(new byte[1]))));
    }

    private static byte[] withTypePrefix(int type, byte[] body) {
        return ByteBuffer.allocate(1 + body.length).put((byte) type).put(body).array();
    }
}
