package io.quorate.proxy.namespace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.rpc.KeyPrefix;
import io.quorate.api.proto.TxnResponse;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Fuzz target for the rewriting of serialized responses. */
class PrefixStripperFuzzTest {
    private static final String PREFIX = "tenant/";

    @FuzzTarget(allowedExceptions = StatusRuntimeException.class, saveGeneratedInputs = false)
    void response(byte[] input) {
        assertTrue(strip(input.clone()).length <= input.length);
    }

    /** The lengths of the keys and of all enclosing messages cross the sizes of a varint. */
    @Test
    void resultEqualsTheResponseWithoutThePrefix() throws InvalidProtocolBufferException {
        for (int base : new int[] {0, 8_000, 16_200}) {
            for (int length = base; length < base + 250; length++) {
                String key = "k".repeat(length);
                assertEquals(
                        nestedResponse(key),
                        TxnResponse.parseFrom(strip(nestedResponse(PREFIX + key).toByteArray())));
            }
        }
    }

    static List<byte[]> responseSeeds() {
        return List.of(nestedResponse(PREFIX + "key").toByteArray());
    }

    private static byte[] strip(byte[] response) {
        return new KeyPrefix(Keys.of(PREFIX)).stripFrom(TxnResponse.getDescriptor(), response);
    }

    private static TxnResponse nestedResponse(String key) {
        var response = TxnResponse.newBuilder().setSucceeded(true);
        var range =
                response.addResponsesBuilder()
                        .getResponseTxnBuilder()
                        .addResponsesBuilder()
                        .getResponseRangeBuilder()
                        .setCount(2);
        range.addKvsBuilder().setKey(Keys.of(key)).setValue(Keys.of(PREFIX + "value"));
        range.addKvsBuilder().setKey(Keys.of(key)).setModRevision(300);
        response.addResponsesBuilder()
                .getResponsePutBuilder()
                .getPrevKvBuilder()
                .setKey(Keys.of(key));
        return response.build();
    }
}
