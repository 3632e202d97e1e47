package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.History;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The keys with a prefix at one revision, in key order. They are fetched in pages while they are
 * iterated, so a prefix of any size fits in memory. A page has at most 8 MiB, or a single key. Each
 * iteration returns the same keys.
 *
 * <p>An iterator throws {@link CompactedException} if the revision is compacted before its last
 * page. The scan is thread-safe, and its iterators are not.
 */
public final class Scan implements Iterable<KeyValue> {
    /** The sizes of the values are unknown at first, and each can exceed a megabyte. */
    private static final int FIRST_PAGE_KEYS = 16;

    private static final int MAX_PAGE_GROWTH = 8;
    private static final int MAX_PAGE_KEYS = 8_192;
    private static final long PAGE_BYTES = 4 << 20;

    /** A larger page is discarded unread, and requested again with fewer keys. */
    private static final int MAX_PAGE_BYTES = 8 << 20;

    private final RpcClient rpc;
    private final RangeRequest request;
    private final RangeResponse firstPage;
    private final History history = new History();

    Scan(RpcClient rpc, ByteString prefix) {
        this.rpc = rpc;
        this.request =
                RangeRequest.newBuilder()
                        .setKey(Keys.prefixStart(prefix))
                        .setRangeEnd(Keys.prefixEnd(prefix))
                        .build();
        this.firstPage = read(request.toBuilder(), FIRST_PAGE_KEYS);
        history.observe(firstPage.getHeader());
    }

    /** Returns the revision of the keys. A watch from the next revision misses no change. */
    public long revision() {
        return firstPage.getHeader().getRevision();
    }

    ResponseHeader header() {
        return firstPage.getHeader();
    }

    History history() {
        return history;
    }

    /** Returns the keys as a lazy, sequential stream. */
    public Stream<KeyValue> stream() {
        return StreamSupport.stream(spliterator(), false);
    }

    @Override
    public Iterator<KeyValue> iterator() {
        return new Iterator<>() {
            private RangeResponse page = firstPage;
            private int index;

            @Override
            public boolean hasNext() {
                if (index == page.getKvsCount() && page.getMore()) {
                    page = pageAfter(page);
                    index = 0;
                }
                return index < page.getKvsCount();
            }

            @Override
            public KeyValue next() {
                if (!hasNext()) throw new NoSuchElementException();
                return page.getKvs(index++);
            }
        };
    }

    private RangeResponse pageAfter(RangeResponse page) {
        long keys = page.getKvsCount();
        long limit = Math.min(keys * MAX_PAGE_GROWTH, keys * PAGE_BYTES / page.getSerializedSize());
        var rest =
                request.toBuilder()
                        .setKey(Ops.keyAfter(page.getKvsList().getLast().getKey()))
                        .setRevision(revision());
        RangeResponse next = read(rest, Math.clamp(limit, 1, MAX_PAGE_KEYS));
        history.observe(next.getHeader());
        return next;
    }

    /** etcd's API limits a range only in keys, whose sizes are unknown. */
    private RangeResponse read(RangeRequest.Builder range, int maxKeys) {
        for (int keys = maxKeys; ; keys = Math.max(1, keys / MAX_PAGE_GROWTH)) {
            int maxBytes =
                    Math.min(
                            rpc.config().maxReceiveBytes(),
                            keys > 1 ? MAX_PAGE_BYTES : Integer.MAX_VALUE);
            var options =
                    CallOptions.DEFAULT
                            .withDeadline(RpcClient.deadlineAfter(rpc.config().callTimeout()))
                            .withMaxInboundMessageSize(maxBytes);
            RangeRequest page = range.setLimit(keys).build();
            try {
                return rpc.newCall(
                                KVGrpc.getRangeMethod(),
                                page,
                                RetryPolicy.READ,
                                new Metadata(),
                                options)
                        .execute();
            } catch (StatusRuntimeException e) {
                if (keys == 1 || !Statuses.isTooLarge(e.getStatus())) throw Failures.of(e);
            }
        }
    }
}
