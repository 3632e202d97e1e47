package io.quorate.backend.file.lsm;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Blocks and middles read lately; bounded by bytes. Safe for threads.
 *
 * <p>The policy is 2Q (Johnson and Shasha, 1994): a new block stays for a short probation, and is
 * kept only when it is read again after that. A compaction or a snapshot reads every block. Were
 * these kept, they would push out those in use, and live just long enough for the collector to copy
 * them all while calls wait. A snapshot reads twice, so a state that fits into the cache does stay
 * there.
 */
final class BlockCache {
    private static final int SHARDS = 16;

    /** Of the default size this part holds what one step of a compaction reads. */
    private static final int PROBATION_DIVISOR = 32;

    /** What one takes in the heap beside its bytes, about. */
    private static final int OVERHEAD_BYTES = 32;

    private final Shard[] shards = new Shard[SHARDS];

    BlockCache(long maxBytes) {
        for (int i = 0; i < SHARDS; i++) shards[i] = new Shard(maxBytes / SHARDS);
    }

    private record Key(long tableId, long offset) {}

    private static final class Shard {
        private final long maxBytes;
        private final LinkedHashMap<Key, byte[]> probation = new LinkedHashMap<>();
        private final LinkedHashMap<Key, byte[]> main = new LinkedHashMap<>(16, 0.75f, true);

        /** The sizes of blocks that have left probation, as many as would fill the shard. */
        private final LinkedHashMap<Key, Long> ghosts = new LinkedHashMap<>();

        private long probationBytes;
        private long mainBytes;
        private long ghostBytes;

        Shard(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        synchronized byte[] get(Key key) {
            byte[] block = main.get(key);
            return block != null ? block : probation.get(key);
        }

        synchronized void put(Key key, byte[] block) {
            if (heapBytes(block) > maxBytes || get(key) != null) return;
            Long ghost = ghosts.remove(key);
            if (ghost == null) {
                probation.put(key, block);
                probationBytes += heapBytes(block);
            } else {
                ghostBytes -= ghost;
                main.put(key, block);
                mainBytes += heapBytes(block);
            }
            evict();
        }

        private void evict() {
            while (probationBytes > maxBytes / PROBATION_DIVISOR) {
                Map.Entry<Key, byte[]> oldest = probation.pollFirstEntry();
                long bytes = heapBytes(oldest.getValue());
                probationBytes -= bytes;
                ghosts.put(oldest.getKey(), bytes);
                ghostBytes += bytes;
            }
            while (ghostBytes > maxBytes) ghostBytes -= ghosts.pollFirstEntry().getValue();
            while (mainBytes + probationBytes > maxBytes) {
                mainBytes -= heapBytes(main.pollFirstEntry().getValue());
            }
        }

        private static long heapBytes(byte[] block) {
            return (long) block.length + OVERHEAD_BYTES;
        }
    }

    byte[] get(long tableId, long offset) {
        Key key = new Key(tableId, offset);
        return shard(key).get(key);
    }

    void put(long tableId, long offset, byte[] block) {
        Key key = new Key(tableId, offset);
        shard(key).put(key, block);
    }

    private Shard shard(Key key) {
        int hash = key.hashCode() * 0x9E3779B9;
        return shards[hash >>> 28];
    }
}
