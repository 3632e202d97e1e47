package io.quorate.api.client;

import com.google.protobuf.ByteString;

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
 * iterated, so a prefix of any size fits in memory. Each iteration returns the same keys.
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

    private final KvClient kv;
    private final RangeRequest request;
    private final RangeResponse firstPage;
    private final History history = new History();

    Scan(KvClient kv, ByteString prefix) {
        this.kv = kv;
        this.request =
                RangeRequest.newBuilder()
                        .setKey(Keys.prefixStart(prefix))
                        .setRangeEnd(Keys.prefixEnd(prefix))
                        .setLimit(FIRST_PAGE_KEYS)
                        .build();
        this.firstPage = kv.range(request);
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
        RangeResponse next =
                kv.range(
                        request.toBuilder()
                                .setKey(page.getKvsList().getLast().getKey().concat(Keys.of("\0")))
                                .setRevision(revision())
                                .setLimit(Math.clamp(limit, 1, MAX_PAGE_KEYS))
                                .build());
        history.observe(next.getHeader());
        return next;
    }
}
