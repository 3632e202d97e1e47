package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.grpc.StatusException;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that Quorate and etcd both count exactly the protobuf bytes of their clients' messages.
 */
@Tag("ci")
final class ByteMetricsIT {
    private static final int KEYS = 8;
    private static final ByteString START = ByteString.copyFromUtf8("a");
    private static final ByteString END = ByteString.copyFromUtf8("b");
    private static final RangeRequest RANGE =
            RangeRequest.newBuilder().setKey(START).setRangeEnd(END).build();
    private static final String JSON_RANGE = "{\"key\":\"YQ==\",\"range_end\":\"Yg==\"}";

    @RegisterExtension final Members members = Members.perTest();

    private Member member;
    private long receivedBytes;
    private long sentBytes;

    @ParameterizedTest
    @ValueSource(strings = {"etcd", "quorate"})
    @Tag("ME-27")
    void messagesOfGrpcAndJsonAreCounted(String server) throws Exception {
        member =
                members.start(
                        server, server.equals("etcd") ? Binaries.etcd37() : Binaries.quorate());
        try (EtcdClient client = new EtcdClient(member)) {
            for (int i = 0; i < KEYS; i++) {
                PutRequest put =
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a" + i))
                                .setValue(ByteString.copyFrom(new byte[100_000]))
                                .build();
                assertCounted(put, List.of(client.kvBlocking.put(put)));
            }

            // Quorate streams a response of this size.
            RangeResponse range = client.kvBlocking.range(RANGE);
            assertEquals(KEYS, range.getKvsCount());
            assertCounted(RANGE, List.of(range));

            postJsonRange();
            assertCounted(RANGE, List.of(range));

            List<MessageLite> chunks = new ArrayList<>();
            client.kvBlocking.rangeStream(RANGE).forEachRemaining(chunks::add);
            assertCounted(RANGE, chunks);

            checkWatch(client);
        }
    }

    private void checkWatch(EtcdClient client) throws InterruptedException, StatusException {
        var create = WatchCreateRequest.newBuilder().setKey(START).setRangeEnd(END);
        WatchRequest request =
                WatchRequest.newBuilder().setCreateRequest(create.setStartRevision(1)).build();
        var call = WatchGrpc.newBlockingV2Stub(client.channel).watch();
        assertTrue(call.write(request));
        List<WatchResponse> responses = new ArrayList<>();
        for (int events = 0; events < KEYS; events += responses.getLast().getEventsCount()) {
            responses.add(call.read());
            assertFalse(responses.getLast().getCanceled());
        }
        assertCounted(request, responses);
    }

    private void postJsonRange() throws IOException, InterruptedException {
        var request =
                HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + "/v3/kv/range"))
                        .version(HttpClient.Version.HTTP_1_1)
                        .POST(HttpRequest.BodyPublishers.ofString(JSON_RANGE));
        try (HttpClient http = HttpClient.newHttpClient()) {
            assertEquals(
                    200,
                    http.send(request.build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode());
        }
    }

    /** Asserts that the counters have grown by the sizes of these messages. */
    private void assertCounted(MessageLite request, List<? extends MessageLite> responses) {
        receivedBytes += request.getSerializedSize();
        sentBytes += responses.stream().mapToLong(MessageLite::getSerializedSize).sum();
        assertEquals(receivedBytes, member.metric("etcd_network_client_grpc_received_bytes_total"));
        assertEquals(sentBytes, member.metric("etcd_network_client_grpc_sent_bytes_total"));
    }
}
