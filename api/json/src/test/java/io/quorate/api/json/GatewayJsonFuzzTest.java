package io.quorate.api.json;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;

import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for the JSON bodies of the gateway. */
class GatewayJsonFuzzTest {
    private static final byte[] NO_BYTES = {};
    private static final List<Message> MESSAGE_PROTOTYPES =
            List.of(
                    TxnRequest.getDefaultInstance(),
                    WatchRequest.getDefaultInstance(),
                    MemberAddRequest.getDefaultInstance(),
                    AlarmRequest.getDefaultInstance());
    private static final List<GatewayJson> CODECS =
            MESSAGE_PROTOTYPES.stream()
                    .map(type -> GatewayJson.of(type.getDescriptorForType()))
                    .toList();

    /** The first byte selects the message type and the chunk size of the body. */
    @FuzzTarget(allowedExceptions = JsonException.class)
    void body(byte[] input) throws Exception {
        if (input.length == 0) return;
        int typeIndex = input[0] & 3;
        int chunkSize = 1 + (input[0] >> 2 & 63);
        var scanner = new JsonValueScanner();
        for (int position = 1; position < input.length; position += chunkSize) {
            scanner.add(input, position, Math.min(chunkSize, input.length - position));
            while (scanner.next()) checkRoundTrip(typeIndex, scanner);
        }
        scanner.endOfInput();
        while (scanner.next()) checkRoundTrip(typeIndex, scanner);
    }

    private static void checkRoundTrip(int typeIndex, JsonValueScanner scanner) throws Exception {
        GatewayJson codec = CODECS.get(typeIndex);
        Parser<? extends Message> parser = MESSAGE_PROTOTYPES.get(typeIndex).getParserForType();
        Message message = parser.parseFrom(codec.parse(scanner));
        byte[] json = codec.write(message.toByteArray(), NO_BYTES, NO_BYTES);
        var outputScanner = new JsonValueScanner(json, json.length);
        assertTrue(assertDoesNotThrow(outputScanner::next));
        assertEquals(
                message, parser.parseFrom(assertDoesNotThrow(() -> codec.parse(outputScanner))));
    }

    static List<String> bodySeeds() {
        return List.of(
                """
                0{"compare":[{"key":"YQ==","target":"MOD","result":1,"mod_revision":"12"}],
                "success":[{"requestPut":{"key":"YQ","value":"-_8\\n","lease":1e3,"prevKv":true}}],
                "failure":[{"request_txn":{"success":[{"request_range":{"limit":-1}}]}}]}\
                """,
                """
                1{"create_request":{"key":"YQ==","filters":["NOPUT",1]}} {"progress_request":{}}\
                """,
                """
                2{"peerURLs":["http://a:1","\\ud83d\\ude00é"],"x":[null,{"y":0.5}]}\
                """,
                "3{\"action\":\"ACTIVATE\",\"memberID\":\"18446744073709551615\"}");
    }
}
