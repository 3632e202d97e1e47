package io.quorate.engine.state;

import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.mvcc.PinnedReader;
import io.quorate.engine.state.mvcc.RangeCursor;
import io.quorate.engine.state.mvcc.RangeScan;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;

/**
 * Reads a large range in chunks, for etcd's RangeStream RPC. All chunks are read at the requested
 * revision, or at the revision that was current for the first chunk.
 *
 * <p>The key-values of each chunk are deferred, and no resources are held in between, so a slow
 * consumer blocks nothing. The consumer gets {@link EtcdError#COMPACTED} if the read revision is
 * compacted in the meantime. Not thread-safe.
 */
public final class RangeStream implements Iterator<RangeStream.Chunk> {
    private static final long INITIAL_CHUNK_LIMIT = 10;

    private static final long MAX_CHUNK_BYTES = 64 << 20;
    private static final long SORT_BUFFER_BYTES = 64 << 10;

    private final KvReader kv;
    private final RangeQuery query;
    private final long targetBytes;

    private byte[] nextKey;

    /** The keys from {@link #nextKey} onward that were returned but are too long to retain. */
    private long offset;

    private long readRevision;
    private long headerRevision;
    private long remainingLimit;
    private long chunkLimit;
    private boolean done;

    /**
     * Starts a chunked read. The query must have passed {@link RequestValidator#checkRangeStream}.
     *
     * @param targetBytes the approximate size of a chunk, at least 1; normally {@code
     *     --max-request-bytes}
     */
    public RangeStream(KvReader kv, RangeQuery query, long targetBytes) {
        this.kv = kv;
        this.query = query;
        this.targetBytes = targetBytes;
        nextKey = query.key();
        readRevision = query.revision();
        remainingLimit = query.limit() <= 0 ? Long.MAX_VALUE : query.limit();
        chunkLimit = INITIAL_CHUNK_LIMIT;
    }

    @Override
    public boolean hasNext() {
        return !done;
    }

    /**
     * Reads the next chunk.
     *
     * @throws EtcdException if the revision is compacted or in the future
     */
    @Override
    public Chunk next() {
        if (done) throw new NoSuchElementException();
        if (query.countOnly()) return lastChunk(null, false);
        while (true) {
            RangeQuery chunkQuery = query(nextKey, Math.min(chunkLimit, remainingLimit), false);
            RangeResult result = kv.range(chunkQuery, 0, KvReader.NEVER_CANCELED);
            if (headerRevision == 0) setRevision(result.revision());
            DeferredRange range = Objects.requireNonNull(result.deferred()).withOffset(offset);
            try (PinnedReader reader = kv.openReader(range.revision(), KvReader.NEVER_CANCELED)) {
                RangeScan scan = RangeScan.of(reader, range);
                RangeCursor cursor = new RangeCursor(scan, SORT_BUFFER_BYTES);
                long bytes = cursor.encodedBytes();
                if (bytes > MAX_CHUNK_BYTES && scan.size() > 1) {
                    chunkLimit = scan.size() / 2;
                    continue;
                }
                remainingLimit -= scan.size();
                if (!scan.more() || remainingLimit == 0) return lastChunk(range, scan.more());
                resumeAfter(cursor.lastKey(), scan.size());
                chunkLimit = nextChunkLimit(bytes);
                return new Chunk(new RangeResult(0, List.of(), false, 0, range), false);
            }
        }
    }

    private void resumeAfter(byte[] lastKey, int chunkSize) {
        if (lastKey.length > RangeScan.SMALL_KEY_BYTES) {
            offset += chunkSize;
        } else {
            nextKey = Arrays.copyOf(lastKey, lastKey.length + 1);
            offset = 0;
        }
    }

    private void setRevision(long revision) {
        headerRevision = revision;
        if (readRevision <= 0) readRevision = revision;
    }

    private Chunk lastChunk(@Nullable DeferredRange range, boolean more) {
        RangeResult total = kv.range(query(query.key(), 0, true));
        if (headerRevision == 0) setRevision(total.revision());
        done = true;
        return new Chunk(
                new RangeResult(headerRevision, List.of(), more, total.count(), range), true);
    }

    private RangeQuery query(byte[] key, long limit, boolean countOnly) {
        return query.with(chunk ->
                chunk.setKey(ZeroCopyBytes.of(key))
                        .setLimit(limit)
                        .setRevision(readRevision)
                        .setCountOnly(countOnly));
    }

    /**
     * Doubles or halves the chunk limit, but only if the chunk size is far from the target, to
     * avoid oscillation.
     */
    private long nextChunkLimit(long bytes) {
        if (bytes < targetBytes / 2) return chunkLimit * 2;
        if (bytes > targetBytes * 2) return Math.max(1, chunkLimit / 2);
        return chunkLimit;
    }

    /**
     * A chunk of the result.
     *
     * @param result the key-values of this chunk; its revision, more and count fields are set only
     *     in the last chunk
     * @param last whether this is the last chunk
     */
    public record Chunk(RangeResult result, boolean last) {}
}
