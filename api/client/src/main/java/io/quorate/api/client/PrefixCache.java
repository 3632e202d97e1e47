package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A copy of the keys with a prefix, which a watch keeps up to date. It always equals the store at
 * one revision, so it never shows part of a transaction. After a compaction or a restore, it loads
 * the keys again and reports the differences. Thread-safe.
 *
 * <p>During an outage, reads return the last known state, and {@link #isCurrent} is false. Reads
 * throw {@link RequestFailedException} if the cache cannot follow the store at all: it is closed,
 * its prefix exceeds the size limit, or its user may not read the prefix. It recovers from the last
 * two by itself.
 */
public final class PrefixCache implements AutoCloseable {
    /**
     * The change of one key. At least one of the two states is present.
     *
     * @param previous empty if the key is new
     * @param current empty if the key was deleted
     */
    public record Change(Optional<KeyValue> previous, Optional<KeyValue> current) {
        /** Returns the whole key, decoded as UTF-8. */
        public String key() {
            return rawKey().toStringUtf8();
        }

        ByteString rawKey() {
            return current.or(() -> previous).orElseThrow().getKey();
        }
    }

    /** The keys of the prefix at one revision. Immutable. */
    public static final class Snapshot {
        private final long revision;
        private final SortedMap<ByteString, KeyValue> keys;

        private Snapshot(long revision, SortedMap<ByteString, KeyValue> keys) {
            this.revision = revision;
            this.keys = keys;
        }

        /** Returns the revision at which the store had exactly these keys. */
        public long revision() {
            return revision;
        }

        /** Returns a key, which is given in full. */
        public Optional<KeyValue> get(String key) {
            return Optional.ofNullable(keys.get(Keys.of(key)));
        }

        /** Returns all keys, in key order. */
        public Collection<KeyValue> entries() {
            return Collections.unmodifiableCollection(keys.values());
        }

        /** Returns a new map of the whole keys and their values, decoded as UTF-8, in key order. */
        public Map<String, String> toMap() {
            Map<String, String> map = new LinkedHashMap<>();
            keys.forEach((key, kv) -> map.put(key.toStringUtf8(), kv.getValue().toStringUtf8()));
            return map;
        }
    }

    static final long DEFAULT_MAX_BYTES = 64 << 20;

    /** The heap that a key takes beside its content. */
    private static final int ENTRY_OVERHEAD_BYTES = 200;

    /** A member ignores a request for progress while the watch catches up. */
    private static final long PROGRESS_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Client client;
    private final String prefix;
    private final long maxBytes;
    private final Worker worker;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition advanced = lock.newCondition();

    // Guarded by the lock.
    private final List<ChangeQueue> listeners = new ArrayList<>();
    private SortedMap<ByteString, KeyValue> keys = newMap();
    private long bytes;

    /** Whether a snapshot refers to {@link #keys}, which must then be copied before a change. */
    private boolean shared;

    /** 0 until the first load. */
    private volatile long revision;

    /** The member's revision when the watch last connected; 0 while it is disconnected. */
    private volatile long connectedRevision;

    private volatile @Nullable Watch watch;

    PrefixCache(Client client, String prefix, long maxBytes) {
        if (maxBytes <= 0) throw new IllegalArgumentException("maxBytes must be positive");
        this.client = client;
        this.prefix = requireNonNull(prefix, "prefix");
        this.maxBytes = maxBytes;
        this.worker = new Worker(client, "the cache of \"" + prefix + "\"", this::loadAndFollow);
        worker.start();
    }

    private static SortedMap<ByteString, KeyValue> newMap() {
        return new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    }

    static long sizeOf(@Nullable KeyValue kv) {
        return kv == null ? 0 : kv.getSerializedSize() + ENTRY_OVERHEAD_BYTES;
    }

    /** Returns whether the keys have been loaded at least once. Does not block. */
    public boolean isLoaded() {
        return revision > 0;
    }

    /**
     * Returns whether the cache has caught up, and is receiving changes. Does not block. A change
     * still takes a moment to arrive, and a frozen member is noticed only after up to 13 s. To read
     * a particular write, use {@link #awaitRevision}.
     */
    public boolean isCurrent() {
        long target = connectedRevision;
        return target > 0 && revision >= target && worker.lastingFailure().isEmpty();
    }

    /** Returns a key, which is given in full. Blocks and fails like {@link #snapshot}. */
    public Optional<KeyValue> get(String key) {
        return read(
                1, client.rpc().giveUpTimeout(), () -> Optional.ofNullable(keys.get(Keys.of(key))));
    }

    /**
     * Returns the latest known state. Blocks only until the first load, so an empty snapshot always
     * means an empty prefix. The first change after a snapshot copies the index of the keys.
     *
     * @throws RequestFailedException DEADLINE_EXCEEDED if the first load takes longer than a read
     *     may
     */
    public Snapshot snapshot() {
        return awaitRevision(1, client.rpc().giveUpTimeout());
    }

    /**
     * Waits until the cache has reached a revision, such as that in the header of a write's
     * response.
     *
     * @return a snapshot at that revision or a later one
     * @throws RequestFailedException DEADLINE_EXCEEDED after the timeout
     */
    public Snapshot awaitRevision(long minRevision, Duration timeout) {
        return read(
                Math.max(1, minRevision),
                timeout,
                () -> {
                    shared = true;
                    return new Snapshot(revision, keys);
                });
    }

    private <T> T read(long minRevision, Duration timeout, Supplier<T> reader) {
        Deadline deadline = Futures.deadlineAfter(timeout);
        for (long waitNanos = 0;
                ;
                waitNanos =
                        Math.min(
                                PROGRESS_POLL_NANOS,
                                deadline.timeRemaining(TimeUnit.NANOSECONDS))) {
            lock.lock();
            try {
                while (revision < minRevision && waitNanos > 0) {
                    waitNanos = advanced.awaitNanos(waitNanos);
                }
                Optional<StatusRuntimeException> failure = worker.lastingFailure();
                if (failure.isPresent()) {
                    throw new RequestFailedException(failure.get().getStatus());
                }
                if (revision >= minRevision) return reader.get();
            } catch (InterruptedException e) {
                throw Failures.interrupted(e);
            } finally {
                lock.unlock();
            }
            if (deadline.isExpired()) {
                throw new RequestFailedException(client.rpc().timeoutStatus());
            }
            requestProgress();
        }
    }

    /**
     * Adds a listener. It first receives the keys that are cached now, as new keys, and then every
     * change in order. It runs on a dedicated thread, so it may block, throw and call the client.
     * The cache may be ahead of it. If it falls behind by more than the size limit, the pending
     * changes of each key are merged into one.
     */
    public void addListener(Consumer<Change> listener) {
        var queue = new ChangeQueue(client, requireNonNull(listener, "listener"), maxBytes);
        lock.lock();
        try {
            listeners.add(queue);
            keys.values().forEach(kv -> queue.add(new Change(Optional.empty(), Optional.of(kv))));
        } finally {
            lock.unlock();
        }
    }

    private void loadAndFollow() {
        Scan scan = client.kv().scan(prefix);
        load(scan);
        WatchCreateRequest request = Watch.prefixRequest(Keys.of(prefix), scan.revision() + 1);
        try (var opened =
                new Watch(
                        client,
                        request,
                        RetryPolicy.PERSISTENT,
                        scan.history(),
                        this::onConnection)) {
            watch = opened;
            worker.markWorking();
            while (true) {
                List<Event> events = opened.next().orElseThrow().getEventsList();
                apply(events, opened.nextRevision() - 1);
            }
        } finally {
            connectedRevision = 0;
        }
    }

    private void onConnection(long memberRevision) {
        connectedRevision = memberRevision;
        catchUp(memberRevision);
    }

    /** Without events under the prefix, only a progress notification advances the revision. */
    private void catchUp(long target) {
        if (connectedRevision != target || revision >= target || client.isClosed()) return;
        requestProgress();
        RpcClient rpc = client.rpc();
        var unused =
                rpc.schedule(
                        () -> rpc.executor().execute(() -> catchUp(target)), PROGRESS_POLL_NANOS);
    }

    private void requestProgress() {
        Watch current = watch;
        if (current != null) current.requestProgress();
    }

    /** Reads the keys, and applies their differences from the cached ones as events. */
    private void load(Scan scan) {
        SortedMap<ByteString, KeyValue> loaded = newMap();
        long loadedBytes = 0;
        for (KeyValue kv : scan) {
            loaded.put(kv.getKey(), kv);
            loadedBytes = checkSize(loadedBytes + sizeOf(kv));
        }
        // Only this thread changes the keys, so it reads them without the lock.
        List<Event> events = new ArrayList<>();
        for (KeyValue cached : keys.values()) {
            if (!loaded.containsKey(cached.getKey())) {
                events.add(
                        Event.newBuilder().setType(Event.EventType.DELETE).setKv(cached).build());
            }
        }
        loaded.values().stream()
                .filter(kv -> !kv.equals(keys.get(kv.getKey())))
                .sorted(Comparator.comparingLong(KeyValue::getModRevision))
                .forEach(kv -> events.add(Event.newBuilder().setKv(kv).build()));
        apply(events, scan.revision());
    }

    private void apply(List<Event> events, long newRevision) {
        lock.lock();
        try {
            if (shared && !events.isEmpty()) {
                keys = new TreeMap<>(keys);
                shared = false;
            }
            for (Event event : events) {
                ByteString key = event.getKv().getKey();
                KeyValue current = event.getType() == Event.EventType.PUT ? event.getKv() : null;
                KeyValue previous = current == null ? keys.remove(key) : keys.put(key, current);
                bytes += sizeOf(current) - sizeOf(previous);
                var change =
                        new Change(Optional.ofNullable(previous), Optional.ofNullable(current));
                listeners.forEach(listener -> listener.add(change));
            }
            revision = newRevision;
            advanced.signalAll();
            checkSize(bytes);
        } finally {
            lock.unlock();
        }
    }

    private long checkSize(long size) {
        if (size <= maxBytes) return size;
        throw new RequestFailedException(
                Status.RESOURCE_EXHAUSTED.withDescription(
                        "the keys under \"%s\" exceed the cache's limit of %d bytes; raise maxBytes, or cache a narrower prefix"
                                .formatted(prefix, maxBytes)));
    }

    /**
     * Stops following the store, and discards the changes that no listener has seen. Idempotent.
     */
    @Override
    public void close() {
        var unused = worker.stop();
        lock.lock();
        try {
            listeners.forEach(ChangeQueue::clear);
            listeners.clear();
        } finally {
            lock.unlock();
        }
    }
}
