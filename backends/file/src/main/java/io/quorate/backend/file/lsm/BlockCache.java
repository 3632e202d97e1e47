package io.quorate.backend.file.lsm;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * A size-bounded cache of SSTable data blocks. Thread-safe.
 *
 * <p>It uses the scan-resistant 2Q policy (Johnson and Shasha, 1994): a new block enters a small
 * probation queue, and is admitted to the main LRU queue only if it is read again after leaving
 * probation. MVCC compaction and snapshots read every block. Caching those blocks would evict the
 * working set, and they would live just long enough for the garbage collector to copy them, which
 * lengthens GC pauses.
 */
final class BlockCache {
    private static final int MAX_SHARD_COUNT = 16;

    /** A small cache has fewer shards, so that each can hold several large blocks. */
    private static final int MIN_SHARD_BYTES = 1 << 20;

    /**
     * The probation queue gets 1/32 of the capacity. At the default size, that holds the blocks
     * read by one step of an MVCC compaction.
     */
    private static final int PROBATION_DIVISOR = 32;

    /** Approximate heap overhead of a cached block. */
    private static final int OVERHEAD_BYTES = 96;

    private final Shard[] shards;

    BlockCache(long maxBytes) {
        shards =
                new Shard
                        [Integer.highestOneBit(
                                Math.clamp(maxBytes / MIN_SHARD_BYTES, 1, MAX_SHARD_COUNT))];
        for (int i = 0; i < shards.length; i++) shards[i] = new Shard(maxBytes / shards.length);
    }

    private record Key(long tableId, long offset) {}

    private static final class Shard {
        private final long maxBytes;
        private final LinkedHashMap<Key, byte[]> probationQueue = new LinkedHashMap<>();
        private final LinkedHashMap<Key, byte[]> mainQueue = new LinkedHashMap<>(16, 0.75f, true);

        /**
         * The sizes of blocks recently evicted from probation (A1out in the paper), up to the
         * shard's capacity in total.
         */
        private final LinkedHashMap<Key, Long> ghostQueue = new LinkedHashMap<>();

        private long probationBytes;
        private long mainBytes;
        private long ghostBytes;

        Shard(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        synchronized byte @Nullable [] get(Key key) {
            byte[] block = mainQueue.get(key);
            return block != null ? block : probationQueue.get(key);
        }

        synchronized void put(Key key, byte[] block) {
            if (heapBytes(block) > maxBytes || get(key) != null) return;
            Long ghostSize = ghostQueue.remove(key);
            if (ghostSize == null) {
                probationQueue.put(key, block);
                probationBytes += heapBytes(block);
            } else {
                ghostBytes -= ghostSize;
                mainQueue.put(key, block);
                mainBytes += heapBytes(block);
            }
            evict();
        }

        synchronized void invalidate(long tableId) {
            probationBytes -= remove(probationQueue, tableId, Shard::heapBytes);
            mainBytes -= remove(mainQueue, tableId, Shard::heapBytes);
            ghostBytes -= remove(ghostQueue, tableId, Long::longValue);
        }

        /** Removes the entries of one table, and returns their total size. */
        private static <V> long remove(Map<Key, V> queue, long tableId, ToLongFunction<V> size) {
            long bytes = 0;
            for (var entries = queue.entrySet().iterator(); entries.hasNext(); ) {
                Map.Entry<Key, V> entry = entries.next();
                if (entry.getKey().tableId != tableId) continue;
                bytes += size.applyAsLong(entry.getValue());
                entries.remove();
            }
            return bytes;
        }

        synchronized long usedBytes() {
            return mainBytes + probationBytes;
        }

        private void evict() {
            while (probationBytes > maxBytes / PROBATION_DIVISOR) {
                Map.Entry<Key, byte[]> oldestEntry = probationQueue.pollFirstEntry();
                long bytes = heapBytes(oldestEntry.getValue());
                probationBytes -= bytes;
                ghostQueue.put(oldestEntry.getKey(), bytes);
                ghostBytes += bytes;
            }
            while (ghostBytes > maxBytes) ghostBytes -= ghostQueue.pollFirstEntry().getValue();
            while (mainBytes + probationBytes > maxBytes) {
                mainBytes -= heapBytes(mainQueue.pollFirstEntry().getValue());
            }
        }

        private static long heapBytes(byte[] block) {
            return (long) block.length + OVERHEAD_BYTES;
        }
    }

    byte @Nullable [] get(long tableId, long offset) {
        Key key = new Key(tableId, offset);
        return shardFor(key).get(key);
    }

    void put(long tableId, long offset, byte[] block) {
        Key key = new Key(tableId, offset);
        shardFor(key).put(key, block);
    }

    /** Drops the blocks of a closed SSTable, so that the cache never outgrows the open ones. */
    void invalidate(long tableId) {
        for (Shard shard : shards) shard.invalidate(tableId);
    }

    long usedBytes() {
        long sum = 0;
        for (Shard shard : shards) sum += shard.usedBytes();
        return sum;
    }

    private Shard shardFor(Key key) {
        int hash = key.hashCode() * 0x9E3779B9;
        return shards[(hash >>> 28) & (shards.length - 1)];
    }
}
