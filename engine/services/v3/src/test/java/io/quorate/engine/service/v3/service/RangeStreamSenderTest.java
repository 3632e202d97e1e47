package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.settings.Configuration;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Tests {@code RangeStream} through a gRPC client. */
class RangeStreamSenderTest {
    private static final int CHUNK_BYTES = 16 << 10;
    private static final int VALUE_BYTES = 1 << 10;
    private static final int KEY_COUNT = 100;

    @AutoClose
    private final V3Server server =
            new V3Server(Configuration.DEFAULT.with(MAX_REQUEST_BYTES, CHUNK_BYTES));

    @Test
    @Tag("KV-25")
    @Tag("KV-26")
    @Tag("KV-27")
    void mergedChunksEqualUnaryResponse() {
        putKeys(KEY_COUNT);
        List<RangeResponse> chunks = readAllChunks(getAll());

        assertTrue(chunks.size() > 3, chunks.size() + " chunks");
        assertEquals(10, chunks.getFirst().getKvsCount());
        for (RangeResponse chunk : chunks) {
            assertTrue(chunk.getKvsCount() > 0);
            assertTrue(chunk.getSerializedSize() <= 2 * (CHUNK_BYTES + 2 * VALUE_BYTES));
        }
        for (RangeResponse chunk : chunks.subList(0, chunks.size() - 1)) {
            assertFalse(chunk.hasHeader());
            assertFalse(chunk.getMore());
            assertEquals(0, chunk.getCount());
        }
        assertEquals(server.kv.range(getAll()), merge(chunks));
    }

    @Test
    @Tag("KV-27")
    void limitSetsMoreFlag() {
        putKeys(KEY_COUNT);
        RangeRequest limitedRequest = getAll().toBuilder().setLimit(33).build();
        RangeResponse merged = merge(readAllChunks(limitedRequest));
        assertEquals(server.kv.range(limitedRequest), merged);
        assertTrue(merged.getMore());
        assertEquals(KEY_COUNT, merged.getCount());
    }

    @Test
    void allChunksAreReadAtOneRevision() {
        putKeys(KEY_COUNT);
        RangeResponse responseBeforeWrite = server.kv.range(getAll());
        Iterator<RangeStreamResponse> stream = server.kv.rangeStream(getAll());
        List<RangeResponse> chunks = new ArrayList<>();
        chunks.add(stream.next().getRangeResponse());

        server.kv.put(put("zz", "written after the first chunk"));
        stream.forEachRemaining(chunk -> chunks.add(chunk.getRangeResponse()));

        assertEquals(responseBeforeWrite, merge(chunks));
    }

    @Test
    @Tag("KV-29")
    void sortingAndRevisionFiltersAreUnimplemented() {
        String sortMessage = "RangeStream does not support custom sort orders";
        String filtersMessage = "RangeStream does not support revision filters";
        RangeRequest.Builder range = getAll().toBuilder();
        assertUnimplemented(sortMessage, range.setSortOrder(RangeRequest.SortOrder.DESCEND));
        range.setSortOrder(RangeRequest.SortOrder.ASCEND);
        assertUnimplemented(sortMessage, range.setSortTarget(RangeRequest.SortTarget.MOD));
        range.clear().mergeFrom(getAll());
        assertUnimplemented(filtersMessage, range.setMinModRevision(1));
        assertUnimplemented(filtersMessage, range.clearMinModRevision().setMaxModRevision(1));
        assertUnimplemented(filtersMessage, range.clearMaxModRevision().setMinCreateRevision(1));
        assertUnimplemented(filtersMessage, range.clearMinCreateRevision().setMaxCreateRevision(1));
        assertRejected(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: mvcc: required revision is a future revision",
                () -> readAllChunks(get("k").toBuilder().setRevision(9).build()));
    }

    private void assertUnimplemented(String text, RangeRequest.Builder range) {
        assertRejected(Status.Code.UNIMPLEMENTED, text, () -> readAllChunks(range.build()));
    }

    @Test
    @Tag("KV-30")
    void countOnlyReturnsOneChunk() {
        putKeys(KEY_COUNT);
        List<RangeResponse> chunks = readAllChunks(getAll().toBuilder().setCountOnly(true).build());
        assertEquals(1, chunks.size());
        assertEquals(KEY_COUNT, chunks.getFirst().getCount());
        assertEquals(server.kv.range(getAll()).getHeader(), chunks.getFirst().getHeader());
    }

    @Test
    @Tag("KV-25")
    void emptyRangeReturnsOneChunkWithHeader() {
        assertEquals(List.of(server.kv.range(getAll())), readAllChunks(getAll()));
    }

    /** Uses more data than the client buffers, so that the server has to wait for the client. */
    @Test
    @Tag("KV-24")
    void cancellationStopsTheStream() {
        putKeys(3000);
        AtomicReference<Iterator<RangeStreamResponse>> stream = new AtomicReference<>();
        Context.CancellableContext callContext = Context.current().withCancellation();
        callContext.run(() -> stream.set(server.kv.rangeStream(getAll())));
        stream.get().next();

        callContext.cancel(null);

        assertThrows(
                StatusRuntimeException.class, () -> stream.get().forEachRemaining(chunk -> {}));
        String cancelledSample =
                "grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"RangeStream\","
                        + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"server_stream\"} 1\n";
        Wait.until(() -> server.metricsText().contains(cancelledSample));
        assertEquals(3000, server.kv.range(getAll()).getCount());
    }

    private void putKeys(int keyCount) {
        ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
        for (int first = 0; first < keyCount; first += KEY_COUNT) {
            TxnRequest.Builder batch = TxnRequest.newBuilder();
            for (int i = first; i < first + KEY_COUNT; i++) {
                batch.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(bytes("key%05d".formatted(i)))
                        .setValue(value);
            }
            server.kv.txn(batch.build());
        }
    }

    private List<RangeResponse> readAllChunks(RangeRequest range) {
        List<RangeResponse> chunks = new ArrayList<>();
        server.kv
                .rangeStream(range)
                .forEachRemaining(response -> chunks.add(response.getRangeResponse()));
        return chunks;
    }

    private static RangeResponse merge(List<RangeResponse> chunks) {
        RangeResponse.Builder builder = RangeResponse.newBuilder();
        chunks.forEach(builder::mergeFrom);
        return builder.build();
    }
}
