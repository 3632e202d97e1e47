package io.quorate.engine.simulator.cluster;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.watch.EventCursor;
import io.quorate.engine.state.watch.WatchEvent;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Watches all keys on each member, resuming after restarts. Checks that each watch delivers every
 * revision once and in order, with the same events as all other watches.
 *
 * <p>Also checks liveness: compaction takes neither an event nor a previous value from a watcher
 * that keeps reading. Some watchers lag, and their undelivered events are evicted.
 */
final class WatchWorkload {
    private static final byte[] ALL_KEYS = {0};
    private static final long MAX_LAG_NANOS = 300_000_000;

    /** Physical compaction waits at least this long for a watcher. */
    private static final long GRACE_NANOS = 10_000_000_000L;

    private final SimulatedCluster cluster;
    private final Map<Long, String> eventsByRevision = new HashMap<>();

    WatchWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** Opens a watch that resumes where the machine's previous watch ended. */
    void open(NodeIncarnation incarnation) {
        Watcher watcher = new Watcher(this, incarnation);
        watcher.stream = incarnation.node().state().watches().open(watcher::wake);
        watcher.createWatch(incarnation.machine().lastWatchedRevision + 1);
        watcher.wake();
    }

    /** The watch on one incarnation. */
    private static final class Watcher implements EventScheduler.Action {
        private final WatchWorkload workload;
        private final NodeIncarnation incarnation;

        @SuppressWarnings("NullAway.Init")
        private WatchStream stream;

        private final boolean lagging;
        private boolean scheduled;

        /** The compact revision when the watch was created. */
        private long initialCompactRevision;

        // The member's clock and its number of snapshots when the watcher was last up to date.
        private long upToDateNanos;
        private int upToDateInstallCount;

        private Watcher(WatchWorkload workload, NodeIncarnation incarnation) {
            this.workload = workload;
            this.incarnation = incarnation;
            this.lagging = workload.cluster.random().nextInt(4) == 0;
        }

        private void createWatch(long startRevision) {
            initialCompactRevision = incarnation.node().state().kv().compactRevision();
            stream.create(
                    0,
                    new WatchQuery(
                            ALL_KEYS, ALL_KEYS, startRevision, false, false, true, false, false));
        }

        private void wake() {
            if (!scheduled) {
                scheduled = true;
                long lagNanos = lagging ? workload.cluster.random().nextLong(MAX_LAG_NANOS) : 0;
                workload.cluster
                        .scheduler()
                        .schedule(1 + lagNanos + incarnation.randomDelayNanos(), incarnation, this);
            }
        }

        @Override
        public void run() {
            scheduled = false;
            StateReader state = incarnation.node().state();
            if (lagging) evictUndeliveredEvents(state);
            WatchMessage message = stream.next();
            while (message != null) {
                handle(message);
                message = stream.next();
            }
            if (incarnation.machine().lastWatchedRevision >= state.revision()) {
                upToDateNanos = incarnation.nanoTime();
                upToDateInstallCount = incarnation.store().installCount;
            }
        }

        /** Acts as a response that needs all the memory. */
        private static void evictUndeliveredEvents(StateReader state) {
            MemoryPool responses = state.memoryBudget().responses();
            long bytes = responses.capacityBytes();
            var _ = responses.acquire(bytes).thenRun(() -> responses.release(bytes));
            state.watches().evictPeriodically();
        }

        /** Fails unless the watch has no claim to a revision that it could not read. */
        private void checkMayLose(long revision) {
            if (revision >= initialCompactRevision
                    && incarnation.nanoTime() - upToDateNanos < GRACE_NANOS
                    && incarnation.store().installCount == upToDateInstallCount) {
                throw new InvariantViolationError(
                        "watch liveness: the watch on %s kept reading, but lost revision %d"
                                .formatted(incarnation, revision));
            }
        }

        private void handle(WatchMessage message) {
            Machine machine = incarnation.machine();
            switch (message) {
                case WatchMessage.Events events -> {
                    StringBuilder text = new StringBuilder();
                    long revision = 0;
                    EventCursor cursor = events.events();
                    for (WatchEvent event; (event = cursor.peek()) != null; cursor.advance()) {
                        if (event.revision() != revision && revision != 0) {
                            workload.checkRevision(machine, revision, text.toString());
                            text.setLength(0);
                        }
                        revision = event.revision();
                        if (!event.isCreate() && event.previousKeyValue() == null) {
                            checkMayLose(revision - 1);
                        }
                        text.append(formatEvent(event));
                        workload.notifyLeaseWorkloadIfDelete(event);
                    }
                    workload.checkRevision(machine, revision, text.toString());
                }
                case WatchMessage.Compacted(long id, long compactRevision) -> {
                    if (compactRevision <= machine.lastWatchedRevision + 1) {
                        throw new InvariantViolationError(
                                "the watch on %s at revision %d was canceled by a compaction at %d"
                                        .formatted(
                                                incarnation,
                                                machine.lastWatchedRevision,
                                                compactRevision));
                    }
                    checkMayLose(machine.lastWatchedRevision + 1);
                    machine.lastWatchedRevision = compactRevision - 1;
                    createWatch(compactRevision);
                }
                case WatchMessage.Created created -> {}
                case WatchMessage.Closed closed -> {}
                case WatchMessage.Progress progress ->
                        throw new InvariantViolationError("unexpected " + progress);
                case WatchMessage.Canceled canceled ->
                        throw new InvariantViolationError("unexpected " + canceled);
                case WatchMessage.Rejected rejected ->
                        throw new InvariantViolationError("watch rejected: " + rejected);
            }
        }

        @Override
        public String toString() {
            return incarnation + ": read watch events";
        }
    }

    private void checkRevision(Machine machine, long revision, String text) {
        if (revision != machine.lastWatchedRevision + 1) {
            throw new InvariantViolationError(
                    "watch at %s: revision %d came after %d"
                            .formatted(machine, revision, machine.lastWatchedRevision));
        }
        machine.lastWatchedRevision = revision;
        String expectedText = eventsByRevision.putIfAbsent(revision, text);
        if (expectedText != null && !expectedText.equals(text)) {
            throw new InvariantViolationError(
                    "watches differ at revision %d: %s at %s, before %s"
                            .formatted(revision, text, machine, expectedText));
        }
    }

    private void notifyLeaseWorkloadIfDelete(WatchEvent event) {
        if (event.isDelete()) {
            cluster.leaseWorkload().onKeyDeleted(new String(event.key(), StandardCharsets.UTF_8));
        }
    }

    private static String formatEvent(WatchEvent event) {
        KeyValue kv = event.decodedKeyValue();
        return "%s %s=%s created %d version %d lease %d; "
                .formatted(
                        event.isDelete() ? "DELETE" : "PUT",
                        new String(kv.key(), StandardCharsets.UTF_8),
                        new String(kv.value(), StandardCharsets.UTF_8),
                        kv.createRevision(),
                        kv.version(),
                        kv.lease());
    }
}
