package io.quorate.api.client.cache;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.client.PrefixCache;
import io.quorate.api.client.call.Callbacks;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The changes that one listener of a {@link PrefixCache} has yet to receive. Thread-safe. */
public final class ChangeQueue {
    /** The change of one key. At least one state is present. */
    public record Step(@Nullable CachedKey previous, @Nullable CachedKey current) {
        ByteString name() {
            return (current != null ? current : requireNonNull(previous)).name();
        }
    }

    /** The steps that lead from one state of the store to that at a revision. */
    public record Batch(long revision, List<Step> steps) {
        long bytes() {
            long bytes = 0;
            for (Step step : steps) {
                bytes += CachedKey.sizeOf(step.previous) + CachedKey.sizeOf(step.current);
            }
            return bytes;
        }
    }

    private final Callbacks callbacks;
    private final Consumer<Batch> listener;
    private final long maxBytes;

    // Guarded by this.
    private final Deque<Batch> batches = new ArrayDeque<>();
    private long bytes;
    private long bytesAfterMerge;
    private boolean delivering;

    public ChangeQueue(Callbacks callbacks, Consumer<Batch> listener, long maxBytes) {
        this.callbacks = callbacks;
        this.listener = listener;
        this.maxBytes = maxBytes;
    }

    public void add(Batch batch) {
        if (enqueue(batch)) callbacks.call(this::deliver);
    }

    /** Returns whether a thread must start to deliver. */
    private synchronized boolean enqueue(Batch batch) {
        batches.add(batch);
        bytes += batch.bytes();
        if (bytes - bytesAfterMerge > maxBytes) merge();
        boolean starts = !delivering;
        delivering = true;
        return starts;
    }

    /** Leaves at most two states of each key, and so at most twice the size of the cache. */
    private void merge() {
        Map<ByteString, Step> steps = new LinkedHashMap<>();
        for (Batch batch : batches) {
            for (Step step : batch.steps) {
                Step earlier = steps.remove(step.name());
                CachedKey previous = earlier == null ? step.previous : earlier.previous;
                if (previous != null || step.current != null) {
                    steps.put(step.name(), new Step(previous, step.current));
                }
            }
        }
        var merged = new Batch(batches.getLast().revision, List.copyOf(steps.values()));
        batches.clear();
        batches.add(merged);
        bytes = merged.bytes();
        bytesAfterMerge = bytes;
    }

    private void deliver() {
        for (Batch next = poll(); next != null; next = poll()) {
            Batch batch = next;
            Callbacks.run(() -> listener.accept(batch));
        }
    }

    private synchronized @Nullable Batch poll() {
        Batch next = batches.poll();
        if (next != null) bytes -= next.bytes();
        bytesAfterMerge = Math.min(bytesAfterMerge, bytes);
        delivering = next != null;
        return next;
    }

    public synchronized void clear() {
        batches.clear();
    }
}
