package io.quorate.backend.encryption;

import static io.quorate.backend.encryption.SortMemory.ITEM_OVERHEAD_BYTES;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Iterates over a {@link BlindedKeyspace} in key order and in bounded memory. Each pass scans one
 * partition and keeps the next keys that fit in the {@link SortMemory}. Values are read on request.
 * Not thread-safe, except for {@link #close}.
 */
final class SortingCursor implements Cursor {
    private final BlindedKeyspace keyspace;
    private final ReadView backend;
    private final Range range;
    private final SortMemory memory;
    private final Set<SortingCursor> openCursors;
    private final Comparator<byte[]> order;
    private final NavigableSet<byte[]> nextKeys;
    private final AtomicLong reservedBytes = new AtomicLong();

    /** The partition of the next pass. */
    private int partition;

    private int remainingPartitions;
    private byte @Nullable [] key;
    private byte @Nullable [] value;
    private volatile boolean closed;

    /** The arguments of {@link ReadView#cursor}. */
    record Range(byte @Nullable [] from, byte @Nullable [] toExclusive, boolean descending) {
        boolean contains(byte[] key) {
            return (from == null || Arrays.compareUnsigned(key, from) >= 0)
                    && (toExclusive == null || Arrays.compareUnsigned(key, toExclusive) < 0);
        }
    }

    /**
     * Creates a cursor before the first key.
     *
     * @param openCursors the cursors that the view must close; this one leaves it when it is closed
     */
    SortingCursor(
            BlindedKeyspace keyspace,
            ReadView backend,
            Range range,
            SortMemory memory,
            Set<SortingCursor> openCursors) {
        this.keyspace = keyspace;
        this.backend = backend;
        this.range = range;
        this.memory = memory;
        this.openCursors = openCursors;
        Comparator<byte[]> ascending = Arrays::compareUnsigned;
        this.order = range.descending ? ascending.reversed() : ascending;
        this.nextKeys = new TreeSet<>(order);
        byte[] from = range.from;
        byte[] to = range.toExclusive;
        int lowest = from == null ? 0 : keyspace.partitionOf(from);
        int highest = to == null ? keyspace.lastPartition() : keyspace.partitionOf(to);
        this.partition = range.descending ? highest : lowest;
        this.remainingPartitions = highest - lowest + 1;
    }

    @Override
    public boolean next() {
        if (closed) throw new StorageException.ClosedException("the cursor or its view");
        while (nextKeys.isEmpty()) {
            releaseMemory();
            if (remainingPartitions <= 0) return false;
            runPass();
        }
        key = nextKeys.pollFirst();
        value = null;
        return true;
    }

    /** Buffers the keys that follow the current one, and advances if the partition has no more. */
    private void runPass() {
        long maxBytes = memory.reserve();
        long bytes = 0;
        // The first key that did not fit. It and all later keys are left to the next pass.
        byte[] cutoff = null;
        try (Cursor stored = keyspace.scan(backend, partition)) {
            while (stored.next()) {
                byte[] candidate = keyspace.decryptKey(stored);
                if (!range.contains(candidate)
                        || (key != null && order.compare(candidate, key) <= 0)
                        || (cutoff != null && order.compare(candidate, cutoff) > 0)) {
                    continue;
                }
                nextKeys.add(candidate);
                bytes += candidate.length + ITEM_OVERHEAD_BYTES;
                while (bytes > maxBytes && nextKeys.size() > 1) {
                    cutoff = nextKeys.removeLast();
                    bytes -= cutoff.length + ITEM_OVERHEAD_BYTES;
                }
            }
        } catch (RuntimeException | Error e) {
            // An incomplete pass has gaps.
            nextKeys.clear();
            memory.release(maxBytes);
            throw e;
        }
        memory.release(maxBytes - bytes);
        reservedBytes.addAndGet(bytes);
        if (closed) releaseMemory();
        if (cutoff != null) return;
        partition += range.descending ? -1 : 1;
        remainingPartitions--;
    }

    @Override
    public byte[] key() {
        return Objects.requireNonNull(key, "the cursor is before the first key");
    }

    @Override
    public byte[] value() {
        if (value == null) value = keyspace.get(backend, key());
        if (value != null) return value;
        throw new StorageException.CorruptionException(
                ("a record in keyspace %d of the state store is in the wrong partition; restore the"
                                + " member from its peers or from a backup")
                        .formatted(keyspace.keyspace().id()),
                null);
    }

    @Override
    public void close() {
        closed = true;
        releaseMemory();
        openCursors.remove(this);
    }

    private void releaseMemory() {
        memory.release(reservedBytes.getAndSet(0));
    }
}
