package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.cache.CachedKey;
import io.quorate.api.client.cache.ChangeQueue;
import io.quorate.api.client.cache.KeyTree;
import io.quorate.api.client.call.Callbacks;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.watch.SharedWatchStream;
import io.quorate.api.client.watch.WatchMessages;
import io.quorate.api.client.worker.Worker;
import io.quorate.api.client.worker.Workers;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;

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
            return current.or(() -> previous).orElseThrow().getKey().toStringUtf8();
        }

        static Change of(ChangeQueue.Step step) {
            return new Change(
                    Optional.ofNullable(step.previous()).map(key -> key.kv),
                    Optional.ofNullable(step.current()).map(key -> key.kv));
        }
    }

    /** The keys of the prefix at one revision. Immutable. */
    public static final class Snapshot {
        private final long revision;
        final KeyTree keys;

        private Snapshot(long revision, KeyTree keys) {
            this.revision = revision;
            this.keys = keys;
        }

        /** Returns the revision at which the store had exactly these keys. */
        public long revision() {
            return revision;
        }

        /** Returns a key, which is given in full. */
        public Optional<KeyValue> get(String key) {
            return Optional.ofNullable(keys.get(Keys.of(key))).map(cached -> cached.kv);
        }

        /** Returns all keys, in key order. */
        public Collection<KeyValue> entries() {
            return keys.view(cached -> cached.kv);
        }

        /** Returns a new map of the whole keys and their values, decoded as UTF-8, in key order. */
        public Map<String, String> toMap() {
            Map<String, String> map = new LinkedHashMap<>();
            entries()
                    .forEach(kv ->
                            map.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()));
            return map;
        }
    }

    static final long DEFAULT_MAX_BYTES = 64 << 20;

    private final RpcClient rpc;
    private final SharedWatchStream watches;
    private final Workers workers;
    private final Callbacks callbacks;
    private final String prefix;
    private final long maxBytes;
    private final Worker worker;

    // Guarded by this.
    private final List<ChangeQueue> listeners = new ArrayList<>();
    private long bytes;

    /** Its revision is 0 until the first load. Written under this monitor. */
    private volatile Snapshot state = new Snapshot(0, KeyTree.EMPTY);

    /** Completes, and is replaced, when the state changes. */
    private volatile CompletableFuture<Void> advanced = new CompletableFuture<>();

    private volatile SharedWatchStream.@Nullable Subscription watch;
    private volatile boolean isClosed;

    PrefixCache(
            RpcClient rpc,
            SharedWatchStream watches,
            Workers workers,
            Callbacks callbacks,
            String prefix,
            long maxBytes) {
        if (maxBytes <= 0) throw new IllegalArgumentException("maxBytes must be positive");
        this.rpc = rpc;
        this.watches = watches;
        this.workers = workers;
        this.callbacks = callbacks;
        this.prefix = requireNonNull(prefix, "prefix");
        this.maxBytes = maxBytes;
        this.worker = workers.newWorker("the cache of \"" + prefix + "\"", this::loadAndFollow);
        workers.start(worker, false);
    }

    /** Returns whether the keys have been loaded at least once. Does not block. */
    public boolean isLoaded() {
        return state.revision > 0;
    }

    /**
     * Returns whether the cache has caught up, and is receiving changes. Does not block. A change
     * still takes a moment to arrive, and a frozen member is noticed only after up to 13 s. To read
     * a particular write, use {@link #awaitRevision}.
     */
    public boolean isCurrent() {
        SharedWatchStream.Subscription current = watch;
        long target = current == null ? 0 : current.connectedRevision();
        return target > 0 && state.revision >= target && worker.lastingFailure().isEmpty();
    }

    /** Returns a key, which is given in full. Blocks and fails like {@link #snapshot}. */
    public Optional<KeyValue> get(String key) {
        return snapshot().get(key);
    }

    /**
     * Returns the latest known state. Blocks only until the first load, so an empty snapshot always
     * means an empty prefix. It copies nothing.
     *
     * @throws RequestFailedException DEADLINE_EXCEEDED if the first load takes longer than a read
     *     may
     */
    public Snapshot snapshot() {
        return awaitRevision(1, rpc.giveUpTimeout());
    }

    /**
     * Waits until the cache has reached a revision, such as that in the header of a write's
     * response.
     *
     * @return a snapshot at that revision or a later one
     * @throws RequestFailedException DEADLINE_EXCEEDED after the timeout
     */
    public Snapshot awaitRevision(long minRevision, Duration timeout) {
        Deadline deadline = Futures.deadlineAfter(timeout);
        while (true) {
            CompletableFuture<Void> change = advanced;
            Optional<StatusRuntimeException> failure = worker.lastingFailure();
            if (failure.isPresent()) throw new RequestFailedException(failure.get().getStatus());
            Snapshot current = state;
            if (current.revision >= Math.max(1, minRevision)) return current;
            if (deadline.isExpired()) {
                throw new RequestFailedException(rpc.timeoutStatus());
            }
            // Without events under the prefix, only a progress notification advances the revision.
            if (current.revision > 0) watches.requestProgress();
            Deadline retry =
                    Futures.deadlineAfter(SharedWatchStream.PROGRESS_RETRY).minimum(deadline);
            Futures.awaitDone(change, retry);
        }
    }

    /**
     * Adds a listener. It first receives the keys that are cached now, as new keys, and then every
     * change in order. It runs on a dedicated thread, so it may block, throw and call the client.
     * The cache may be ahead of it. If it falls behind by more than the size limit, the pending
     * changes of each key are merged into one.
     */
    public void addListener(Consumer<Change> listener) {
        addListener(Change::of, listener);
    }

    <C> void addListener(Function<ChangeQueue.Step, C> convert, Consumer<C> listener) {
        requireNonNull(listener, "listener");
        addBatchListener(batch -> {
            for (ChangeQueue.Step step : batch.steps()) {
                if (isClosed) return;
                Callbacks.run(() -> listener.accept(convert.apply(step)));
            }
        });
    }

    /** Like {@link #addListener}, but the listener receives all changes of a revision together. */
    public void addRevisionListener(Consumer<CacheUpdate<Change>> listener) {
        addRevisionListener(Change::of, listener);
    }

    <C> void addRevisionListener(
            Function<ChangeQueue.Step, C> convert, Consumer<CacheUpdate<C>> listener) {
        requireNonNull(listener, "listener");
        addBatchListener(batch ->
                listener.accept(
                        new CacheUpdate<>(
                                batch.revision(), batch.steps().stream().map(convert).toList())));
    }

    private synchronized void addBatchListener(Consumer<ChangeQueue.Batch> listener) {
        var queue = new ChangeQueue(callbacks, listener, maxBytes);
        listeners.add(queue);
        if (isLoaded()) {
            queue.add(
                    new ChangeQueue.Batch(
                            state.revision,
                            state.keys.stream()
                                    .map(key -> new ChangeQueue.Step(null, key))
                                    .toList()));
        }
    }

    private CompletableFuture<Void> loadAndFollow(CompletableFuture<Void> stop) {
        return CompletableFuture.supplyAsync(() -> load(stop), workers.loaders())
                .thenCompose(scan -> follow(scan, stop));
    }

    /** Reads the keys, and applies their differences from the cached ones as events. */
    private Scan load(CompletableFuture<Void> stop) {
        if (stop.isDone()) throw new CancellationException();
        Scan scan = new Scan(rpc, Keys.of(prefix));
        Map<ByteString, KeyValue> loaded = new LinkedHashMap<>();
        long loadedBytes = 0;
        for (KeyValue kv : scan) {
            if (stop.isDone()) throw new CancellationException();
            loaded.put(kv.getKey(), kv);
            loadedBytes = checkSize(loadedBytes + CachedKey.sizeOf(new CachedKey(kv)));
        }
        Snapshot cached = state;
        List<Event> events = new ArrayList<>();
        for (KeyValue kv : cached.entries()) {
            if (!loaded.containsKey(kv.getKey())) {
                events.add(Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv).build());
            }
        }
        loaded.values().stream()
                .filter(kv -> {
                    CachedKey known = cached.keys.get(kv.getKey());
                    return known == null || !known.kv.equals(kv);
                })
                .sorted(Comparator.comparingLong(KeyValue::getModRevision))
                .forEach(kv -> events.add(Event.newBuilder().setKv(kv).build()));
        apply(events, event -> scan.revision(), scan.revision(), stop);
        return scan;
    }

    private CompletableFuture<Void> follow(Scan scan, CompletableFuture<Void> stop) {
        var ended = new CompletableFuture<Void>();
        var unusedStop = stop.thenRun(() -> ended.complete(null));
        SharedWatchStream.Subscription started =
                watches.newSubscription(
                        WatchMessages.prefixRequest(Keys.of(prefix), scan.revision() + 1),
                        scan.history(),
                        new SharedWatchStream.Listener() {
                            @Override
                            public void onConnected() {
                                worker.markWorking();
                            }

                            @Override
                            public void onEvents(
                                    List<Event> events, long revision, ResponseHeader header) {
                                apply(
                                        events,
                                        event -> event.getKv().getModRevision(),
                                        revision,
                                        ended);
                            }
                        });
        watch = started;
        var unused =
                started.start()
                        .whenComplete((never, failure) -> ended.completeExceptionally(failure));
        return ended.whenComplete((done, failure) -> started.cancel());
    }

    /**
     * Applies events, unless their source has ended and may have been replaced.
     *
     * @param revisionOf tells which events the listeners receive together
     */
    private void apply(
            List<Event> events,
            ToLongFunction<Event> revisionOf,
            long newRevision,
            CompletableFuture<Void> sourceEnded) {
        CompletableFuture<Void> change;
        long size;
        synchronized (this) {
            if (sourceEnded.isDone()) return;
            KeyTree keys = state.keys;
            List<ChangeQueue.Batch> batches = new ArrayList<>();
            if (!isLoaded()) batches.add(new ChangeQueue.Batch(newRevision, new ArrayList<>()));
            for (Event event : events) {
                ByteString key = event.getKv().getKey();
                CachedKey current =
                        event.getType() == Event.EventType.PUT
                                ? new CachedKey(event.getKv())
                                : null;
                CachedKey previous = keys.get(key);
                keys = current == null ? keys.without(key) : keys.with(current);
                bytes += CachedKey.sizeOf(current) - CachedKey.sizeOf(previous);
                long revision = revisionOf.applyAsLong(event);
                if (batches.isEmpty() || batches.getLast().revision() != revision) {
                    batches.add(new ChangeQueue.Batch(revision, new ArrayList<>()));
                }
                batches.getLast().steps().add(new ChangeQueue.Step(previous, current));
            }
            // First, because a listener may read the cache.
            state = new Snapshot(newRevision, keys);
            listeners.forEach(listener -> batches.forEach(listener::add));
            change = advanced;
            advanced = new CompletableFuture<>();
            size = bytes;
        }
        change.complete(null);
        checkSize(size);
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
        isClosed = true;
        var unused = worker.stop();
        synchronized (this) {
            listeners.forEach(ChangeQueue::clear);
            listeners.clear();
        }
    }
}
