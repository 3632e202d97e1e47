package io.quorate.engine.service.v3.response;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.node.settings.Configuration;
import io.quorate.engine.service.v3.TestServer;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.RangeQuery;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Tests responses that are too large to be built in memory. */
class StreamedResponseTest {
    private static final int KEY_COUNT = 20;
    private static final long LEASE = 7;

    private final TestServer server = new TestServer(Configuration.DEFAULT);
    private final StateReader state = server.node.state();
    private final Responses responses = new Responses(server.node.cluster());
    private final ResponseStreamer streamer =
            new ResponseStreamer(
                    server.node.kv(),
                    responses,
                    server.node.api().memory().responses(),
                    System::nanoTime);
    private final LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(server.channel);

    @BeforeEach
    void putKeys() {
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
        for (int i = 0; i < KEY_COUNT; i++) {
            var request = put(key(i), String.valueOf(i * 7 % 10).repeat(20_000)).toBuilder();
            server.kv.put(request.setLease(i % 2 == 0 ? LEASE : 0).build());
        }
    }

    @AfterEach
    void checkThatNothingIsRetained() {
        try (server) {
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
            while (state.kv().pins().count() > 0
                    || server.node.api().memory().responses().usedBytes() > 0) {
                assertTrue(System.nanoTime() < deadline, "a pin or a buffer was not released");
                Thread.onSpinWait();
            }
        }
    }

    private static String key(int index) {
        return "%02d".formatted(index) + "k".repeat(2000);
    }

    @Test
    void rangeEqualsTheResponseBuiltInMemory() {
        for (var target : List.of(RangeRequest.SortTarget.KEY, RangeRequest.SortTarget.VALUE)) {
            for (boolean keysOnly : List.of(false, true)) {
                RangeRequest request =
                        getAll().toBuilder()
                                .setSortTarget(target)
                                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                                .setKeysOnly(keysOnly)
                                .setLimit(15)
                                .build();
                RangeResponse expected = responses.range(state.kv().range(new RangeQuery(request)));
                assertEquals(expected, server.kv.range(request));
            }
        }
    }

    @Test
    void nestedTransactionHasTheSameBytesAsTheGeneratedMessage() throws IOException {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().setRequestRange(getAll());
        txn.addSuccessBuilder().setRequestPut(put(key(1), "new").toBuilder().setPrevKv(true));
        TxnRequest.Builder nested = txn.addSuccessBuilder().getRequestTxnBuilder();
        nested.addSuccessBuilder().setRequestPut(put("small", "v"));
        nested.addSuccessBuilder().setRequestDeleteRange(deleteWithPrevKv("1", "2"));
        nested.addSuccessBuilder().setRequestRange(get("missing"));
        txn.addSuccessBuilder().setRequestRange(getAll().toBuilder().setLimit(3));
        Result result =
                server.node.kv().propose(new Command.Txn(txn.build()), Caller.ANONYMOUS).join();
        byte[] expected = responses.txn((Result.Txn) state.kv().load(result)).toByteArray();
        server.kv.put(put(key(0), "written later"));

        try (StreamedResponse response = streamer.applied(result, () -> false)) {
            assertEquals(expected.length, response.available());
            assertArrayEquals(expected, response.readAllBytes());
        }
    }

    @Test
    void writesReturnPreviousKeyValues() {
        List<KeyValue> before = server.kv.range(getAll()).getKvsList();
        var put = put(key(0), "new").toBuilder().setPrevKv(true).build();
        assertEquals(before.getFirst(), server.kv.put(put).getPrevKv());

        DeleteRangeResponse deleted = server.kv.deleteRange(deleteWithPrevKv("01", "2"));
        assertEquals(KEY_COUNT - 1, deleted.getDeleted());
        assertEquals(before.subList(1, KEY_COUNT), deleted.getPrevKvsList());
    }

    @Test
    void timeToLiveListsOnlyTheKeysOfTheLease() {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build();
        assertEquals(
                server.kv.range(getAll()).getKvsList().stream()
                        .filter(kv -> kv.getLease() == LEASE)
                        .map(KeyValue::getKey)
                        .toList(),
                leases.leaseTimeToLive(request).getKeysList());
    }

    @Test
    void longListIsAccountedForUntilItIsClosed() {
        ByteString bytes = ByteString.copyFrom(new byte[100_000]);
        try (StreamedResponse response = streamer.inMemory(1, 300_000, () -> bytes)) {
            assertEquals(bytes.size(), response.available());
            assertEquals(bytes.size(), server.node.api().memory().responses().usedBytes());
        }
    }

    @Test
    void readFailsOnceThePinIsRevoked() {
        var result = state.kv().range(new RangeQuery(getAll()), 1, () -> false);
        try (StreamedResponse response = streamer.range(result, () -> false)) {
            assertEquals(100, response.read(new byte[100], 0, 100));
            state.kv().pins().revokeAll();
            assertRejected(
                    Status.Code.UNAVAILABLE,
                    "etcdserver: request timed out",
                    () -> response.read(new byte[100], 0, 100));
        }
    }

    private static DeleteRangeRequest deleteWithPrevKv(String key, String rangeEnd) {
        return DeleteRangeRequest.newBuilder()
                .setKey(bytes(key))
                .setRangeEnd(bytes(rangeEnd))
                .setPrevKv(true)
                .build();
    }
}
