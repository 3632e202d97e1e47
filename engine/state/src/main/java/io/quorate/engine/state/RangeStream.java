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
 * A large read in chunks (KV-25..KV-30), all at the revision that was current, or asked for, when
 * the first chunk was read. A chunk takes no resources once it is handed out; each is read when it
 * is asked for, so a slow reader holds nothing up, and gets {@link EtcdError#COMPACTED} when
 * compaction passes its revision meanwhile. Used by one thread.
 */
public final class RangeStream implements Iterator<RangeStream.Chunk> {
    private static final long INITIAL_CHUNK_LIMIT = 10;

    /** Bytes of a KeyValue in a message beside its key and value, roughly. */
    private static final long OVERHEAD_BYTES = 24;

    private final StateMachine machine;
    private final RangeQuery query;
    private final long targetBytes;

    private byte[] nextKey;
    private long readRevision;
    private long headerRevision;
    private long remaining;
    private long chunkLimit;
    private long count;
    private boolean done;

    RangeStream(StateMachine machine, RangeQuery query, long targetBytes) {
        this.machine = machine;
        this.query = query;
        this.targetBytes = targetBytes;
        nextKey = query.key();
        readRevision = query.revision();
        remaining = query.limit() <= 0 ? Long.MAX_VALUE : query.limit();
        chunkLimit = INITIAL_CHUNK_LIMIT;
    }

    @Override
    public boolean hasNext() {
        return !done;
    }

    /**
     * Reads the next chunk.
     *
     * @throws EtcdException for a compacted or future revision
     */
    @Override
    public Chunk next() {
        if (done) throw new NoSuchElementException();
        if (query.countOnly()) {
            RangeResult counted = machine.range(chunkQuery(remaining));
            pin(counted.revision());
            return lastChunk(counted, counted.count());
        }
        RangeResult result = machine.page(chunkQuery(Math.min(chunkLimit, remaining)));
        if (headerRevision == 0) pin(result.revision());
        count += result.kvs().size();
        remaining -= result.kvs().size();
        if (!result.more()) return lastChunk(result, count);
        byte[] lastKey = result.kvs().getLast().key();
        nextKey = Arrays.copyOf(lastKey, lastKey.length + 1);
        if (remaining == 0) return lastChunk(result, count + countRemaining());
        chunkLimit = nextChunkLimit(bytes(result));
        return new Chunk(new RangeResult(0, result.kvs(), false, 0), false);
    }

    private void pin(long revision) {
        headerRevision = revision;
        if (readRevision <= 0) readRevision = revision;
    }

    private Chunk lastChunk(RangeResult result, long total) {
        done = true;
        return new Chunk(new RangeResult(headerRevision, result.kvs(), result.more(), total), true);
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
        RangeQuery rest = chunkQuery(0);
        return machine.range(
                        new RangeQuery(
                                rest.key(),
                                rest.rangeEnd(),
                                0,
                                readRevision,
                                rest.order(),
                                rest.sortTarget(),
                                false,
                                true,
                                0,
                                0,
                                0,
                                0))
                .count();
    }

    /** Doubles or halves far from the target only, so that it does not swing around it (KV-26). */
    private long nextChunkLimit(long bytes) {
        if (bytes < targetBytes / 2) return chunkLimit * 2;
        if (bytes > targetBytes * 2) return Math.max(1, chunkLimit / 2);
        return chunkLimit;
    }

    private static long bytes(RangeResult result) {
        long bytes = 0;
        for (KeyValue kv : result.kvs()) {
            bytes += kv.key().length + kv.value().length + OVERHEAD_BYTES;
        }
        return bytes;
    }

    /**
     * A piece of the answer.
     *
     * @param result what it adds; revision, more and count are zero but in the last one (KV-27)
     * @param last whether it is the last one
     */
    public record Chunk(RangeResult result, boolean last) {}
}
