package io.quorate.engine.service.v3.response;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Drainable;
import io.grpc.Status;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/** Tests responses that are too large to be built in memory. */
class StreamedResponseTest {
    private static final int KEY_COUNT = 20;
    private static final long LEASE = 7;

    private final V3Server server = new V3Server();
    private final StateReader state = server.node.state();
    private final Responses responses = new Responses(server.node.cluster());
    private final ResponseStreamer streamer =
            new ResponseStreamer(
                    server.node.kv(), responses, server.node.api().memory().responses());

    /** Leaves 32 KiB for sorting, and room for one record of this test. */
    private final MemoryPool smallShare = new MemoryPool("responses", 64 << 10);

    private final ResponseStreamer smallStreamer =
            new ResponseStreamer(server.node.kv(), responses, smallShare);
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
            assertEquals(0, smallShare.usedBytes());
            Wait.until(() ->
                    state.kv().pins().count() == 0
                            && server.node.api().memory().responses().usedBytes() == 0);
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
                RangeResult result = state.kv().range(new RangeQuery(request));
                RangeResponse expected = toMessage(result, responses.header(result.revision()));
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
        var result = propose(txn);
        var loaded = (Result.Txn) state.kv().load(result);
        byte[] expected = toMessage(loaded, responses.header(result.revision())).toByteArray();
        server.kv.put(put(key(0), "written later"));

        for (Result.Txn variant : List.of(result, loaded)) {
            try (StreamedResponse response = streamer.write(true, () -> variant, () -> false)) {
                assertEquals(expected.length, response.available());
                assertArrayEquals(expected, response.readAllBytes());
            }
        }
    }

    @Test
    void onlyResponsesInMemoryAreDrainable() {
        try (StreamedResponse small = read(streamer, get("missing").toBuilder());
                StreamedResponse large = read(streamer, get(key(0)).toBuilder())) {
            assertInstanceOf(Drainable.class, small);
            assertFalse(large instanceof Drainable);
            assertEquals(1, state.kv().pins().count());
        }
    }

    @Test
    void stalledReaderDoesNotBlockAnotherThatNeedsItsMemory() throws IOException {
        byte[] expected = server.kv.range(getAll()).toByteArray();
        try (StreamedResponse stalled = read(smallStreamer, getAll().toBuilder());
                StreamedResponse other = read(smallStreamer, getAll().toBuilder())) {
            stalled.readNBytes(100);
            long heldBytes = smallShare.usedBytes();
            assertTrue(heldBytes > 20_000);

            byte[] bytes = new byte[expected.length];
            other.readNBytes(bytes, 0, 30_000);
            assertEquals(heldBytes, smallShare.usedBytes());
            other.readNBytes(bytes, 30_000, bytes.length - 30_000);

            assertArrayEquals(expected, bytes);
            assertArrayEquals(
                    Arrays.copyOfRange(expected, 100, expected.length), stalled.readAllBytes());
        }
    }

    @Test
    void sortBeyondTheLimitIsRejectedUnlessItReturnsOneKey() throws IOException {
        var byRevision = getAll().toBuilder().setSortTarget(RangeRequest.SortTarget.MOD);
        var byValue = getAll().toBuilder().setSortTarget(RangeRequest.SortTarget.VALUE);

        assertRejected(
                Status.Code.RESOURCE_EXHAUSTED,
                "etcdserver: sorted range needs 43554 bytes, which exceeds this member's limit of"
                        + " 32768; use a limit or a narrower range, or sort by key",
                () -> read(smallStreamer, byRevision));
        for (var request : List.of(byRevision.setLimit(10), byValue.setLimit(1))) {
            try (StreamedResponse response = read(smallStreamer, request)) {
                assertEquals(server.kv.range(request.build()), RangeResponse.parseFrom(response));
            }
        }
    }

    @Test
    void writeWithAnOversizedSortIsReportedAsApplied() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder()
                .setRequestRange(getAll().toBuilder().setSortTarget(RangeRequest.SortTarget.MOD));
        txn.addSuccessBuilder().setRequestPut(put("small", "v"));

        assertRejected(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: request was applied, but its sorted range needs 43554 bytes, which"
                        + " exceeds this member's limit of 32768",
                () -> smallStreamer.write(true, () -> propose(txn), () -> false));
        assertEquals(1, server.kv.range(get("small")).getCount());
    }

    @Test
    void sortWaitsForMemoryUntilItIsCanceled() throws IOException {
        var request = getAll().toBuilder().setSortTarget(RangeRequest.SortTarget.MOD).setLimit(10);
        var result = state.kv().range(new RangeQuery(request.build()), 1, () -> false);
        try (StreamedResponse holder = read(smallStreamer, request)) {
            holder.readNBytes(100);

            var failure =
                    assertThrows(
                            EtcdException.class,
                            () ->
                                    smallStreamer.read(
                                            () -> new Result.RangeOpResult(result),
                                            () -> smallShare.waiterCount() > 0));

            assertEquals(EtcdError.CANCELED, failure.error());
            assertEquals(0, smallShare.waiterCount());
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
        try (StreamedResponse response = read(streamer, getAll().toBuilder())) {
            assertEquals(100, response.read(new byte[100], 0, 100));
            state.kv().pins().revokeAll();
            assertRejected(
                    Status.Code.UNAVAILABLE,
                    "etcdserver: request timed out",
                    () -> response.read(new byte[100], 0, 100));
        }
    }

    private StreamedResponse read(ResponseStreamer source, RangeRequest.Builder request) {
        var query = new RangeQuery(request.build());
        return source.read(
                () ->
                        new Result.RangeOpResult(
                                state.kv()
                                        .range(query, ResponseStreamer.INLINE_BYTES, () -> false)),
                () -> false);
    }

    private Result.Txn propose(TxnRequest.Builder txn) {
        return (Result.Txn)
                server.node.kv().propose(new Command.Txn(txn.build()), Caller.ANONYMOUS).join();
    }

    private static RangeResponse toMessage(RangeResult result, ResponseHeader header) {
        var response = RangeResponse.newBuilder().setHeader(header);
        result.kvs().forEach(kv -> response.addKvs(kv.toMessage()));
        return response.setMore(result.more()).setCount(result.count()).build();
    }

    private static TxnResponse toMessage(Result.Txn result, ResponseHeader header) {
        var response = TxnResponse.newBuilder().setHeader(header).setSucceeded(result.succeeded());
        for (Result.OpResult op : result.results()) {
            var opHeader = ResponseHeader.newBuilder().setRevision(op.revision()).build();
            ResponseOp.Builder message = response.addResponsesBuilder();
            switch (op) {
                case Result.RangeOpResult(var range) ->
                        message.setResponseRange(toMessage(range, opHeader));
                case Result.Txn txn ->
                        message.setResponseTxn(toMessage(txn, ResponseHeader.getDefaultInstance()));
                case Result.Put put -> {
                    var fields = message.getResponsePutBuilder().setHeader(opHeader);
                    if (put.previous() != null) fields.setPrevKv(put.previous().toMessage());
                }
                case Result.DeleteRange delete -> {
                    var fields = message.getResponseDeleteRangeBuilder().setHeader(opHeader);
                    fields.setDeleted(delete.deletedCount());
                    delete.previous().forEach(kv -> fields.addPrevKvs(kv.toMessage()));
                }
            }
        }
        return response.build();
    }

    private static DeleteRangeRequest deleteWithPrevKv(String key, String rangeEnd) {
        return DeleteRangeRequest.newBuilder()
                .setKey(bytes(key))
                .setRangeEnd(bytes(rangeEnd))
                .setPrevKv(true)
                .build();
    }
}
