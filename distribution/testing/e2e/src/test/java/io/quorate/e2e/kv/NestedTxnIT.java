package io.quorate.e2e.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ProxyProcess;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;

/** Each way to a member accepts 50 levels of transactions, and names that limit for more. */
@Tag("ci")
final class NestedTxnIT {
    private static final String LIMIT = "the limit is 50 levels";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void memberGatewayAndProxyHaveTheSameLimit() throws Exception {
        Member member = members.start("m", Binaries.quorate());
        assertLimit(member.endpoint());
        try (var proxy =
                new ProxyProcess(
                        Binaries.quorate(), member.endpoint(), List.of("--namespace=app/"))) {
            assertLimit(proxy.endpoint());
        }
        assertEquals(200, postJson(member, 50).statusCode());
        HttpResponse<String> refusal = postJson(member, 51);
        assertEquals(400, refusal.statusCode());
        assertTrue(refusal.body().contains(LIMIT), refusal::body);
    }

    private static void assertLimit(String endpoint) {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget("dns:///" + endpoint).usePlaintext().build();
        try {
            var kv = KVGrpc.newBlockingStub(channel);
            for (int levels : List.of(51, 128, 300)) {
                Status status =
                        assertThrows(StatusRuntimeException.class, () -> kv.txn(nested(levels)))
                                .getStatus();
                assertEquals(Status.Code.INVALID_ARGUMENT, status.getCode(), status::toString);
                assertTrue(status.getDescription().contains(LIMIT), status::toString);
            }
            assertTrue(kv.txn(nested(50)).getSucceeded());
        } finally {
            channel.shutdownNow();
        }
    }

    /** Nests in the branch that does not run, so that the response is flat. */
    private static TxnRequest nested(int levels) {
        RequestOp.Builder op =
                RequestOp.newBuilder()
                        .setRequestPut(
                                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
        for (int i = 0; i < levels; i++) {
            op = RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addFailure(op));
        }
        return op.getRequestTxn();
    }

    private static HttpResponse<String> postJson(Member member, int levels) throws Exception {
        String json =
                "{\"success\":[{\"request_txn\":".repeat(levels - 1)
                        + "{\"success\":[{\"request_put\":{\"key\":\"aw==\"}}]}"
                        + "}]}".repeat(levels - 1);
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return http.send(
                    HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + "/v3/kv/txn"))
                            .POST(HttpRequest.BodyPublishers.ofString(json))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }
}
