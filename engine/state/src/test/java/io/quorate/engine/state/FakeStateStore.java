package io.quorate.engine.state;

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
 * A store in the heap. A view freezes the maps as they are; the next commit then copies what it
 * changes. Can refuse a commit, and can go back to its last forced state as after a power loss.
 */
public final class FakeStateStore implements StateStore {
    private Map<Keyspace, NavigableMap<byte[], byte[]>> live = new HashMap<>();
    private Map<Keyspace, NavigableMap<byte[], byte[]>> durable = Map.of();
    private LogPosition applied = LogPosition.NONE;
    private LogPosition durableApplied = LogPosition.NONE;
    private boolean full;
    private boolean syncsFail;
    private final AtomicInteger openViews = new AtomicInteger();

    /** The store after a crash: what was forced, and nothing else. */
    synchronized FakeStateStore crash() {
        FakeStateStore after = new FakeStateStore();
        after.live = new HashMap<>(durable);
        after.durable = durable;
        after.applied = durableApplied;
        after.durableApplied = durableApplied;
        return after;
    }

    public synchronized void failCommits(boolean fail) {
        full = fail;
    }

    /** Forces take their commits and then find no space. */
    public synchronized void failSyncs(boolean fail) {
        syncsFail = fail;
    }

    public int openViews() {
        return openViews.get();
    }

    /** Rows of a keyspace. */
    public synchronized int recordCount(Keyspace keyspace) {
        return live.getOrDefault(keyspace, new TreeMap<>()).size();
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
        if (full) throw new StorageException.NoSpaceException("the fake is full", null);
        if (position.index() < applied.index()) {
            throw new IllegalArgumentException("index decreases");
        }
        Map<Keyspace, NavigableMap<byte[], byte[]>> next = new HashMap<>(live);
        Map<Keyspace, NavigableMap<byte[], byte[]>> copied = new HashMap<>();
        for (WriteBatch.Op op : batch.ops()) apply(op, next, copied);
        live = next;
        applied = position;
        if (durability == Durability.SYNC && syncsFail) {
            return CompletableFuture.failedFuture(
                    new StorageException.NoSpaceException("the fake is full", null));
        }
        if (durability == Durability.SYNC) {
            durable = live;
            durableApplied = position;
        }
        return CompletableFuture.completedFuture(null);
    }

    private static void apply(
            WriteBatch.Op op,
            Map<Keyspace, NavigableMap<byte[], byte[]>> next,
            Map<Keyspace, NavigableMap<byte[], byte[]>> copied) {
        switch (op) {
            case WriteBatch.Put(var keyspace, var key, var value) ->
                    mutableMap(keyspace, next, copied).put(key, value);
            case WriteBatch.Delete(var keyspace, var key) ->
                    mutableMap(keyspace, next, copied).remove(key);
            case WriteBatch.Clear(var keyspace) -> mutableMap(keyspace, next, copied).clear();
        }
    }

    private static NavigableMap<byte[], byte[]> mutableMap(
            Keyspace keyspace,
            Map<Keyspace, NavigableMap<byte[], byte[]>> next,
            Map<Keyspace, NavigableMap<byte[], byte[]>> copied) {
        return copied.computeIfAbsent(
                keyspace,
                k -> {
                    NavigableMap<byte[], byte[]> copy = new TreeMap<>(Arrays::compareUnsigned);
                    copy.putAll(next.getOrDefault(k, new TreeMap<>()));
                    next.put(k, copy);
                    return copy;
                });
    }

    @Override
    public synchronized ReadView view() {
        openViews.incrementAndGet();
        return new View(live, applied);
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
            return map(keyspace).get(key);
        }

        @Override
        public Cursor cursor(Keyspace keyspace, byte[] from, byte[] to, boolean descending) {
            NavigableMap<byte[], byte[]> map = map(keyspace);
            if (from != null) map = map.tailMap(from, true);
            if (to != null) map = map.headMap(to, false);
            return new MapCursor((descending ? map.descendingMap() : map).entrySet().iterator());
        }

        private NavigableMap<byte[], byte[]> map(Keyspace keyspace) {
            if (closed) throw new StorageException.ClosedException("the view");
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
        private Map.Entry<byte[], byte[]> current;

        MapCursor(Iterator<Map.Entry<byte[], byte[]>> entries) {
            this.entries = entries;
        }

        @Override
        public boolean next() {
            if (!entries.hasNext()) return false;
            current = entries.next();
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
