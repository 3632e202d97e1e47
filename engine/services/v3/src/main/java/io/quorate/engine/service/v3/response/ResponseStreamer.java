package io.quorate.engine.service.v3.response;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.node.Kv;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.RangeStream;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.RangeScan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Creates the {@link StreamedResponse}s that contain key-values or lists, whatever their size. The
 * caller must close them. Thread-safe.
 *
 * <p>Methods throw {@link EtcdException}: COMPACTED if the revision of a range is no longer
 * available, and CANCELED once {@code isCancelled} is true.
 */
public final class ResponseStreamer {
    /** The memory that the key-values of a read may occupy before they are deferred. */
    public static final long INLINE_BYTES = 16 << 10;

    /** The memory for sorting a lease, and for its encoded ID. */
    private static final long BYTES_PER_LISTED_LEASE = 96;

    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(30);

    private final Kv kv;
    private final Responses responses;
    private final RangePager pager;
    private final MemoryPool lists;

    /**
     * Creates a streamer.
     *
     * @param share the responses share of the memory budget
     */
    public ResponseStreamer(Kv kv, Responses responses, MemoryPool share) {
        this.kv = kv;
        this.responses = responses;
        this.pager = new RangePager(share);
        this.lists = share.partition(share.capacityBytes() / 16);
    }

    /**
     * Runs a read and streams its result. Repeats the read if a compaction or a snapshot install
     * comes before its revision is pinned.
     */
    public StreamedResponse read(Supplier<Result.OpResult> read, BooleanSupplier isCancelled) {
        return KvReader.retryIfPinLost(read, result -> result(result, false, isCancelled));
    }

    /**
     * Runs a write and streams its result. Throws TIMEOUT instead of COMPACTED if the write has
     * been applied.
     *
     * @param returnsKeys whether the result may contain key-values
     */
    public StreamedResponse write(
            boolean returnsKeys, Supplier<Result.OpResult> write, BooleanSupplier isCancelled) {
        try (var _ = returnsKeys ? kv.reader().pinReadableRevisions() : null) {
            Result.OpResult result = write.get();
            try {
                return result(result, true, isCancelled);
            } catch (EtcdException e) {
                throw StreamedResponse.unlessRevisionLost(e);
            }
        }
    }

    private StreamedResponse result(
            Result.OpResult result, boolean applied, BooleanSupplier isCancelled) {
        ResponseEncoder encoder = encoder(result.deferredRevision(), applied, isCancelled);
        StreamedResponse response =
                stream(
                        result.revision(),
                        encoder,
                        _ -> encoder.result(result, responses.header(result.revision())));
        response.setCounts(encoder.counts(result));
        return response;
    }

    /** Streams a {@code RangeStreamResponse}. */
    public StreamedResponse chunk(RangeStream.Chunk chunk, BooleanSupplier isCancelled) {
        RangeResult result = chunk.result();
        ResponseHeader header = chunk.last() ? responses.header(result.revision()) : null;
        return stream(
                result.revision(),
                encoder(result.deferredRevision(), false, isCancelled),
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
            BooleanSupplier isCancelled) {
        return stream(
                range.revision(),
                encoder(range.revision(), false, isCancelled),
                encoder -> {
                    RangeScan scan = requireNonNull(encoder.scan(range));
                    check.accept(scan);
                    return encoder.add(new Encoding().add(fields), fieldNumber, List.of(), scan);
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
            return StreamedResponse.of(revision, new Encoding().add(encode.get()), () -> {});
        }
        if (!lists.acquire(heapBytes, LIST_TIMEOUT)) {
            lists.recordRejection();
            throw EtcdError.OVERLOADED.exception();
        }
        try {
            ByteString bytes = encode.get();
            lists.forceAcquire(bytes.size());
            return StreamedResponse.of(
                    revision, new Encoding().add(bytes), () -> lists.release(bytes.size()));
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

    private ResponseEncoder encoder(
            long deferredRevision, boolean applied, BooleanSupplier isCancelled) {
        return new ResponseEncoder(
                deferredRevision == DeferredRange.NONE
                        ? null
                        : kv.reader().openReader(deferredRevision, isCancelled),
                pager,
                applied);
    }

    private static StreamedResponse stream(
            long revision, ResponseEncoder encoder, Function<ResponseEncoder, Encoding> encode) {
        try {
            return encoder.finish(revision, encode.apply(encoder));
        } catch (RuntimeException e) {
            encoder.releasePin();
            throw e;
        }
    }
}
