package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.History;
import io.quorate.api.client.watch.SharedWatchStream;
import io.quorate.api.client.watch.WatchMessages;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Delivers every deletion under the prefix of a {@link LockQueue} after a read, without a gap. It
 * only makes a hand-over fast, and can end at any time. Guarded by the queue's {@link Transitions}.
 */
final class QueueWatch {
    /** How long an unused queue keeps its watch for the next waiter. */
    private static final Duration LINGER = Duration.ofSeconds(2);

    private final LockTable table;
    private final Transitions transitions;
    private final ByteString prefix;
    private final BiConsumer<List<Event>, ResponseHeader> onDeletions;

    /** The revisions of the deletions that have arrived since the queue's request was sent. */
    private final Map<ByteString, Long> earlyDeletions = new HashMap<>();

    private @Nullable Listener running;
    private boolean isLingering;

    QueueWatch(
            LockTable table,
            Transitions transitions,
            ByteString prefix,
            BiConsumer<List<Event>, ResponseHeader> onDeletions) {
        this.table = table;
        this.transitions = transitions;
        this.prefix = prefix;
        this.onDeletions = onDeletions;
    }

    boolean isRunning() {
        return running != null;
    }

    /** Starts after the revision of a read, unless it runs already or the client has too many. */
    void start(ResponseHeader read) {
        if (running != null || table.watches().size() >= table.limits().maxWatches()) return;
        var started = new Listener(read);
        running = started;
        transitions.whenDone(
                started.subscription::start,
                (never, reason) -> {
                    if (running == started) running = null;
                });
    }

    void stop() {
        if (running != null) transitions.afterwards(running.subscription::cancel);
        running = null;
    }

    /** Stops after a while, if the queue is still unused then. */
    void linger(BooleanSupplier isStillUnused) {
        if (isLingering) return;
        isLingering = true;
        transitions.after(
                LINGER,
                () -> {
                    isLingering = false;
                    if (isStillUnused.getAsBoolean()) stop();
                });
    }

    /** Keeps a deletion that may be newer than the response for which the queue waits. */
    void keepEarlyDeletion(KeyValue deleted) {
        earlyDeletions.put(deleted.getKey(), deleted.getModRevision());
    }

    void replayEarlyDeletions(BiConsumer<ByteString, Long> onDeleted) {
        earlyDeletions.forEach(onDeleted);
    }

    void forgetEarlyDeletions() {
        earlyDeletions.clear();
    }

    private final class Listener implements SharedWatchStream.Listener {
        final SharedWatchStream.Subscription subscription;

        Listener(ResponseHeader read) {
            var history = new History();
            history.observe(read);
            WatchCreateRequest deletions =
                    WatchMessages.prefixRequest(prefix, read.getRevision() + 1).toBuilder()
                            .addFilters(WatchCreateRequest.FilterType.NOPUT)
                            .build();
            subscription = table.watches().newSubscription(deletions, history, this);
        }

        @Override
        public void onEvents(List<Event> events, long revision, ResponseHeader header) {
            transitions.update(() -> {
                if (running != this) return;
                onDeletions.accept(events, header);
                if (earlyDeletions.size() > table.limits().maxEarlyDeletions()) {
                    earlyDeletions.clear();
                    stop();
                }
            });
        }
    }
}
