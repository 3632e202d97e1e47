package io.quorate.engine.state;

import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;

import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * Reads a large range in chunks, for etcd's RangeStream RPC. All chunks are read at the requested
 * revision, or at the revision that was current for the first chunk.
 *
 * <p>Each chunk is read on demand and no resources are held in between, so a slow consumer blocks
 * nothing. The consumer gets {@link EtcdError#COMPACTED} if the read revision is compacted in the
 * meantime. Not thread-safe.
 */
public final class RangeStream implements Iterator<RangeStream.Chunk> {
    private static final long INITIAL_CHUNK_LIMIT = 10;

    /** Approximate encoded size of a key-value, excluding its key and value. */
    private static final long KEY_VALUE_OVERHEAD_BYTES = 24;

    private final StateMachine stateMachine;
    private final RangeQuery query;
    private final long targetBytes;

    private byte[] nextKey;
    private long readRevision;
    private long headerRevision;
    private long remainingLimit;
    private long chunkLimit;
    private long returnedCount;
    private boolean done;

    RangeStream(StateMachine stateMachine, RangeQuery query, long targetBytes) {
        this.stateMachine = stateMachine;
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
        if (query.countOnly()) {
            RangeResult countResult = stateMachine.range(chunkQuery(remainingLimit));
            pinRevision(countResult.revision());
            return lastChunk(countResult, countResult.count());
        }
        RangeResult result =
                stateMachine.readPage(chunkQuery(Math.min(chunkLimit, remainingLimit)));
        if (headerRevision == 0) pinRevision(result.revision());
        returnedCount += result.kvs().size();
        remainingLimit -= result.kvs().size();
        if (!result.more()) return lastChunk(result, returnedCount);
        byte[] lastKey = result.kvs().getLast().key();
        nextKey = Arrays.copyOf(lastKey, lastKey.length + 1);
        if (remainingLimit == 0) return lastChunk(result, returnedCount + countRemaining());
        chunkLimit = nextChunkLimit(estimateBytes(result));
        return new Chunk(new RangeResult(0, result.kvs(), false, 0), false);
    }

    private void pinRevision(long revision) {
        headerRevision = revision;
        if (readRevision <= 0) readRevision = revision;
    }

    private Chunk lastChunk(RangeResult result, long totalCount) {
        done = true;
        return new Chunk(
                new RangeResult(headerRevision, result.kvs(), result.more(), totalCount), true);
    }

    private RangeQuery chunkQuery(long limit) {
        return new RangeQuery(
                nextKey,
                rangeEnd(),
                limit,
                readRevision,
                query.order(),
                query.sortTarget(),
                query.keysOnly(),
                query.countOnly(),
                0,
                0,
                0,
                0);
    }

    private byte[] rangeEnd() {
        return query.rangeEnd();
    }

    private long countRemaining() {
        RangeQuery remainderQuery = chunkQuery(0);
        return stateMachine
                .range(
                        new RangeQuery(
                                remainderQuery.key(),
                                remainderQuery.rangeEnd(),
                                0,
                                readRevision,
                                remainderQuery.order(),
                                remainderQuery.sortTarget(),
                                false,
                                true,
                                0,
                                0,
                                0,
                                0))
                .count();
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

    private static long estimateBytes(RangeResult result) {
        long bytes = 0;
        for (KeyValue kv : result.kvs()) {
            bytes += kv.key().length + kv.value().length + KEY_VALUE_OVERHEAD_BYTES;
        }
        return bytes;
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
