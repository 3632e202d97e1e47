package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.mvcc.KeyValue;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The changes that one listener of a {@link PrefixCache} has yet to receive. Thread-safe. */
final class ChangeQueue {
    private final Client client;
    private final Consumer<PrefixCache.Change> listener;
    private final long maxBytes;

    // Guarded by this.
    private final Deque<PrefixCache.Change> changes = new ArrayDeque<>();
    private long bytes;
    private long bytesAfterMerge;
    private boolean delivering;

    ChangeQueue(Client client, Consumer<PrefixCache.Change> listener, long maxBytes) {
        this.client = client;
        this.listener = listener;
        this.maxBytes = maxBytes;
    }

    private static long sizeOf(PrefixCache.Change change) {
        return PrefixCache.sizeOf(change.previous().orElse(null))
                + PrefixCache.sizeOf(change.current().orElse(null));
    }

    void add(PrefixCache.Change change) {
        if (enqueue(change)) client.callListener(this::deliver);
    }

    /** Returns whether a thread must start to deliver. */
    private synchronized boolean enqueue(PrefixCache.Change change) {
        changes.add(change);
        bytes += sizeOf(change);
        if (bytes - bytesAfterMerge > maxBytes) merge();
        boolean starts = !delivering;
        delivering = true;
        return starts;
    }

    /** Leaves at most two states of each key, and so at most twice the size of the cache. */
    private void merge() {
        Map<ByteString, PrefixCache.Change> merged = new LinkedHashMap<>();
        for (PrefixCache.Change change : changes) {
            PrefixCache.Change earlier = merged.remove(change.rawKey());
            Optional<KeyValue> previous = earlier == null ? change.previous() : earlier.previous();
            if (previous.isPresent() || change.current().isPresent()) {
                merged.put(change.rawKey(), new PrefixCache.Change(previous, change.current()));
            }
        }
        changes.clear();
        changes.addAll(merged.values());
        bytes = changes.stream().mapToLong(ChangeQueue::sizeOf).sum();
        bytesAfterMerge = bytes;
    }

    private void deliver() {
        for (var next = poll(); next.isPresent(); next = poll()) {
            PrefixCache.Change change = next.get();
            Client.runListener(() -> listener.accept(change));
        }
    }

    private synchronized Optional<PrefixCache.Change> poll() {
        Optional<PrefixCache.Change> next = Optional.ofNullable(changes.poll());
        bytes -= next.map(ChangeQueue::sizeOf).orElse(0L);
        bytesAfterMerge = Math.min(bytesAfterMerge, bytes);
        delivering = next.isPresent();
        return next;
    }

    synchronized void clear() {
        changes.clear();
    }
}
