package io.quorate.engine.state;

import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An in-memory state store for tests. Views share its maps, and each commit copies the maps that it
 * changes. It can simulate a full disk and a power loss.
 */
public final class FakeStateStore implements StateStore {
    private Map<Keyspace, NavigableMap<byte[], byte[]>> liveData = new HashMap<>();
    private Map<Keyspace, NavigableMap<byte[], byte[]>> durableData = Map.of();
    private LogPosition applied = LogPosition.NONE;
    private LogPosition durableApplied = LogPosition.NONE;
    private boolean diskFull;
    private boolean syncsFail;
    private final AtomicInteger openViews = new AtomicInteger();

    /** The number of records of the key keyspace that cursors have visited. */
    public final AtomicInteger scannedRecords = new AtomicInteger();

    /** The number of records of the key keyspace that have been looked up. */
    public final AtomicInteger lookedUpRecords = new AtomicInteger();

    /** Returns the store as it would be after a power loss, with only the synced commits. */
    synchronized FakeStateStore crash() {
        FakeStateStore recoveredStore = new FakeStateStore();
        recoveredStore.liveData = new HashMap<>(durableData);
        recoveredStore.durableData = durableData;
        recoveredStore.applied = durableApplied;
        recoveredStore.durableApplied = durableApplied;
        return recoveredStore;
    }

    public synchronized void failCommits(boolean fail) {
        diskFull = fail;
    }

    /** Makes synced commits fail with a disk-full error after their changes have become visible. */
    public synchronized void failSyncs(boolean fail) {
        syncsFail = fail;
    }

    public int openViews() {
        return openViews.get();
    }

    /** Returns the number of records in a keyspace. */
    public synchronized int recordCount(Keyspace keyspace) {
        return liveData.getOrDefault(keyspace, new TreeMap<>()).size();
    }

    @Override
    public synchronized LogPosition applied() {
        return applied;
    }

    @Override
    public synchronized LogPosition durableApplied() {
        return durableApplied;
    }

    @Override
    public synchronized CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        if (diskFull) throw new StorageException.NoSpaceException("simulated full disk", null);
        if (position.index() < applied.index()) {
            throw new IllegalArgumentException("the index decreased");
        }
        Map<Keyspace, NavigableMap<byte[], byte[]>> newData = new HashMap<>(liveData);
        Map<Keyspace, NavigableMap<byte[], byte[]>> copiedMaps = new HashMap<>();
        for (WriteBatch.Op op : batch.ops()) apply(op, newData, copiedMaps);
        liveData = newData;
        applied = position;
        if (durability == Durability.SYNC && syncsFail) {
            return CompletableFuture.failedFuture(
                    new StorageException.NoSpaceException("simulated full disk", null));
        }
        if (durability == Durability.SYNC) {
            durableData = liveData;
            durableApplied = position;
        }
        return CompletableFuture.completedFuture(null);
    }

    private static void apply(
            WriteBatch.Op op,
            Map<Keyspace, NavigableMap<byte[], byte[]>> newData,
            Map<Keyspace, NavigableMap<byte[], byte[]>> copiedMaps) {
        switch (op) {
            case WriteBatch.Put(var keyspace, var key, var value) ->
                    mutableMap(keyspace, newData, copiedMaps).put(key, value);
            case WriteBatch.Delete(var keyspace, var key) ->
                    mutableMap(keyspace, newData, copiedMaps).remove(key);
            case WriteBatch.Clear(var keyspace) ->
                    mutableMap(keyspace, newData, copiedMaps).clear();
        }
    }

    private static NavigableMap<byte[], byte[]> mutableMap(
            Keyspace keyspace,
            Map<Keyspace, NavigableMap<byte[], byte[]>> newData,
            Map<Keyspace, NavigableMap<byte[], byte[]>> copiedMaps) {
        return copiedMaps.computeIfAbsent(
                keyspace,
                k -> {
                    NavigableMap<byte[], byte[]> copy = new TreeMap<>(Arrays::compareUnsigned);
                    copy.putAll(newData.getOrDefault(k, new TreeMap<>()));
                    newData.put(k, copy);
                    return copy;
                });
    }

    @Override
    public synchronized ReadView view() {
        openViews.incrementAndGet();
        return new View(liveData, applied);
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long sizeOnDisk() {
        return 4096;
    }

    @Override
    public long sizeInUse() {
        return 2048;
    }

    @Override
    public void defragment() {}

    @Override
    public void verify() {}

    @Override
    public void close() {}

    private final class View implements ReadView {
        private final Map<Keyspace, NavigableMap<byte[], byte[]>> maps;
        private final LogPosition applied;
        private boolean closed;

        View(Map<Keyspace, NavigableMap<byte[], byte[]>> maps, LogPosition applied) {
            this.maps = maps;
            this.applied = applied;
        }

        @Override
        public LogPosition applied() {
            return applied;
        }

        @Override
        public byte[] get(Keyspace keyspace, byte[] key) {
            if (keyspace.equals(Keyspaces.KEY)) lookedUpRecords.incrementAndGet();
            return map(keyspace).get(key);
        }

        @Override
        public Cursor cursor(Keyspace keyspace, byte[] from, byte[] to, boolean descending) {
            NavigableMap<byte[], byte[]> map = map(keyspace);
            if (from != null) map = map.tailMap(from, true);
            if (to != null) map = map.headMap(to, false);
            var entries = (descending ? map.descendingMap() : map).entrySet().iterator();
            return new MapCursor(
                    entries, keyspace.equals(Keyspaces.KEY) ? scannedRecords : new AtomicInteger());
        }

        private NavigableMap<byte[], byte[]> map(Keyspace keyspace) {
            if (closed) throw new StorageException.ClosedException("read view");
            NavigableMap<byte[], byte[]> map = maps.get(keyspace);
            return map == null ? new TreeMap<>(Arrays::compareUnsigned) : map;
        }

        @Override
        public void close() {
            if (!closed) openViews.decrementAndGet();
            closed = true;
        }
    }

    private static final class MapCursor implements Cursor {
        private final Iterator<Map.Entry<byte[], byte[]>> entries;
        private final AtomicInteger visited;
        private Map.Entry<byte[], byte[]> current;

        MapCursor(Iterator<Map.Entry<byte[], byte[]>> entries, AtomicInteger visited) {
            this.visited = visited;
            this.entries = entries;
        }

        @Override
        public boolean next() {
            if (!entries.hasNext()) return false;
            current = entries.next();
            visited.incrementAndGet();
            return true;
        }

        @Override
        public byte[] key() {
            return current.getKey();
        }

        @Override
        public byte[] value() {
            return current.getValue();
        }

        @Override
        public void close() {}
    }
}
