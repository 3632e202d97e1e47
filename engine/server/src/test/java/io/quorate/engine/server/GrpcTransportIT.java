package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests what the gRPC transport of a member with default settings accepts and sends. */
@Tag("ci")
final class GrpcTransportIT extends ClusterTestBase {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();

    private LiveMember server;

    private KVGrpc.KVBlockingStub kv;

    @BeforeEach
    void connect() throws Exception {
        server = bootstrap("a").getFirst();
        kv = server.kv;
    }

    @Test
    @Tag("GS-04")
    @Tag("SE-40")
    void transportLimitIsRequestLimitPlus512KiB() {
        int limit = 1_572_864 + (512 << 10);
        assertRejected(
                "etcdserver: request is too large",
                Status.Code.INVALID_ARGUMENT,
                () -> kv.put(putOfSize(limit)));
        assertRejected(
                "grpc: received message larger than max (2097153 vs. 2097152)",
                Status.Code.RESOURCE_EXHAUSTED,
                () -> kv.put(putOfSize(limit + 1)));
    }

    private static PutRequest putOfSize(int bytes) {
        // The key field takes three bytes, and the value's tag and length take four.
        ByteString value = ByteString.copyFrom(new byte[bytes - 7]);
        PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(value).build();
        assertEquals(bytes, put.getSerializedSize());
        return put;
    }

    @Test
    @Tag("GS-05")
    void responseMayExceedRequestLimitAndGrpcDefault() {
        for (int i = 0; i < 5; i++) put(server, "k" + i, "v".repeat(1 << 20));
        RangeResponse response =
                kv.withMaxInboundMessageSize(Integer.MAX_VALUE)
                        .range(GET.toBuilder().setRangeEnd(ByteString.copyFromUtf8("l")).build());
        assertEquals(5, response.getKvsCount());
        assertTrue(response.getSerializedSize() > 5 << 20);
    }

    @Test
    @Tag("GS-16")
    void unknownFieldsAreIgnored() {
        var unknown = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
        kv.put(PutRequest.newBuilder().setKey(KEY).setUnknownFields(unknown).build());
        RangeResponse response = kv.range(GET.toBuilder().setUnknownFields(unknown).build());
        assertEquals(1, response.getCount());
        assertEquals(kv.range(GET), response);
    }

    /** The load balancers of clients put their target into the authority, and it may be no host. */
    @Test
    @Tag("GS-18")
    void anyAuthorityIsAccepted() {
        put(server, "k", "v");
        for (String authority :
                List.of("other.example:1", "#initially=[a:2379;b:2379]", "/run/etcd.sock")) {
            CallOptions options = kv.getCallOptions().withAuthority(authority);
            RangeResponse response =
                    ClientCalls.blockingUnaryCall(
                            server.channel, KVGrpc.getRangeMethod(), options, GET);
            assertEquals(1, response.getCount(), authority);
        }
    }
}
