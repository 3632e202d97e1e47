package io.quorate.engine.service.v3.response;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.grpc.Status;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.node.Kv;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.RangeStream;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.PinnedReader;
import io.quorate.engine.state.mvcc.RangeScan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Creates {@link StreamedResponse}s for results with deferred ranges. The caller must close them.
 * Thread-safe.
 *
 * <p>Methods throw {@link EtcdException}: COMPACTED if the revision of a range is no longer
 * available, and CANCELED once {@code isCanceled} is true.
 */
public final class ResponseStreamer {
    /** The memory that the key-values of a read may occupy before they are deferred. */
    public static final long INLINE_BYTES = 16 << 10;

    /** Leaves room for the message prefix of gRPC. */
    private static final long MAX_MESSAGE_BYTES = Integer.MAX_VALUE - 5;

    /** The memory for sorting a lease, and for its encoded ID. */
    private static final long BYTES_PER_LISTED_LEASE = 96;

    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(30);

    private final Kv kv;
    private final Responses responses;
    private final RangeBuffers buffers;
    private final MemoryPool lists;

    /**
     * Creates a streamer.
     *
     * @param share the responses share of the memory budget
     */
    public ResponseStreamer(Kv kv, Responses responses, MemoryPool share, LongSupplier nanoClock) {
        this.kv = kv;
        this.responses = responses;
        this.buffers = new RangeBuffers(share, nanoClock);
        this.lists = share.partition(share.capacityBytes() / 16);
    }

    public StreamedResponse range(RangeResult result, BooleanSupplier isCanceled) {
        ResponseHeader header = responses.header(result.revision());
        return stream(
                result.revision(),
                result.deferredRevision(),
                isCanceled,
                encoder -> checkSize(encoder.range(result, header), false));
    }

    public StreamedResponse readOnlyTxn(Result.Txn result, BooleanSupplier isCanceled) {
        return result(result, false, isCanceled);
    }

    /** Streams the result of an applied command. Throws TIMEOUT instead of COMPACTED. */
    public StreamedResponse applied(Result result, BooleanSupplier isCanceled) {
        try {
            return result(result, true, isCanceled);
        } catch (EtcdException e) {
            throw StreamedResponse.unlessRevisionLost(e);
        }
    }

    private StreamedResponse result(Result result, boolean applied, BooleanSupplier isCanceled) {
        ResponseHeader header = responses.header(result.revision());
        return stream(
                result.revision(),
                result.deferredRevision(),
                isCanceled,
                encoder -> checkSize(encoder.result(result, header), applied));
    }

    /** Streams a {@code RangeStreamResponse}. */
    public StreamedResponse chunk(RangeStream.Chunk chunk, BooleanSupplier isCanceled) {
        RangeResult result = chunk.result();
        ResponseHeader header = chunk.last() ? responses.header(result.revision()) : null;
        return stream(
                result.revision(),
                result.deferredRevision(),
                isCanceled,
                encoder ->
                        new Encoding()
                                .addMessage(
                                        RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER,
                                        encoder.range(result, header)));
    }

    /**
     * Streams a message whose last field is a range.
     *
     * @param fields the other fields
     * @param check runs before anything is sent, and throws to reject the range
     */
    public StreamedResponse withRange(
            MessageLite fields,
            int fieldNumber,
            DeferredRange range,
            Consumer<RangeScan> check,
            BooleanSupplier isCanceled) {
        return stream(
                range.revision(),
                range.revision(),
                isCanceled,
                encoder -> {
                    RangeScan scan = encoder.scan(range);
                    check.accept(scan);
                    Encoding encoding = new Encoding().add(fields);
                    return checkSize(encoder.add(encoding, fieldNumber, scan), false);
                });
    }

    /**
     * Streams a {@code LeaseLeasesResponse}; see {@link #inMemory}.
     *
     * @param count the approximate number of leases
     * @param ids called once the memory has been reserved
     */
    public StreamedResponse leases(int count, Supplier<List<Long>> ids) {
        long revision = kv.revision();
        var fields = LeaseLeasesResponse.newBuilder().setHeader(responses.header(revision)).build();
        return inMemory(
                revision,
                count * BYTES_PER_LISTED_LEASE,
                () -> fields.toByteString().concat(encodeLeases(ids.get())));
    }

    /**
     * Streams a list of leases, users or roles. These have no history that could be pinned, so the
     * encoded response stays in memory until it has been sent.
     *
     * @param heapBytes the memory that encoding needs
     * @param encode called once that memory has been reserved
     * @throws EtcdException OVERLOADED if it does not become available
     */
    public StreamedResponse inMemory(long revision, long heapBytes, Supplier<ByteString> encode) {
        if (heapBytes <= INLINE_BYTES) {
            return new StreamedResponse(
                    revision, new Encoding().add(encode.get()), buffers, () -> {});
        }
        if (!lists.acquire(heapBytes, LIST_TIMEOUT)) {
            lists.recordRejection();
            throw EtcdError.OVERLOADED.exception();
        }
        try {
            ByteString bytes = encode.get();
            lists.forceAcquire(bytes.size());
            return new StreamedResponse(
                    revision,
                    new Encoding().add(bytes),
                    buffers,
                    () -> lists.release(bytes.size()));
        } finally {
            lists.release(heapBytes);
        }
    }

    private static ByteString encodeLeases(List<Long> ids) {
        ByteString.Output bytes = ByteString.newOutput();
        try {
            for (long id : ids) {
                bytes.write(LeaseLeasesResponse.LEASES_FIELD_NUMBER << 3 | 2);
                LeaseStatus.newBuilder().setID(id).build().writeDelimitedTo(bytes);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // in-memory streams do not fail
        }
        return bytes.toByteString();
    }

    private StreamedResponse stream(
            long headerRevision,
            long pinnedRevision,
            BooleanSupplier isCanceled,
            Function<ResponseEncoder, Encoding> encode) {
        PinnedReader reader = kv.reader().openReader(pinnedRevision, isCanceled);
        try {
            Encoding encoding = encode.apply(new ResponseEncoder(reader, buffers, new FairYield()));
            return new StreamedResponse(headerRevision, encoding, buffers, reader::close);
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    private static Encoding checkSize(Encoding encoding, boolean applied) {
        if (encoding.size() <= MAX_MESSAGE_BYTES) return encoding;
        String problem = "response of " + encoding.size() + " bytes exceeds protobuf's 2 GiB limit";
        // RESOURCE_EXHAUSTED would suggest that a write was not applied.
        Status status =
                applied
                        ? Status.OUT_OF_RANGE.withDescription(
                                "etcdserver: request was applied, but its " + problem)
                        : Status.RESOURCE_EXHAUSTED.withDescription(
                                "etcdserver: " + problem + "; use a limit or RangeStream");
        throw status.asRuntimeException();
    }
}
