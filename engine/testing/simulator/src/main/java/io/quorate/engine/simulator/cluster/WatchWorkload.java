package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.watch.WatchEvent;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Watches all keys on each member, resuming after restarts. Checks that each watch delivers every
 * revision once and in order, with the same events as all other watches.
 */
final class WatchWorkload {
    private static final byte[] ALL_KEYS = {0};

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

        private boolean scheduled;

        private Watcher(WatchWorkload workload, NodeIncarnation incarnation) {
            this.workload = workload;
            this.incarnation = incarnation;
        }

        private void createWatch(long startRevision) {
            stream.create(0, WatchQuery.range(ALL_KEYS, ALL_KEYS, startRevision));
        }

        private void wake() {
            if (!scheduled) {
                scheduled = true;
                workload.cluster
                        .scheduler()
                        .schedule(1 + incarnation.randomDelayNanos(), incarnation, this);
            }
        }

        @Override
        public void run() {
            scheduled = false;
            WatchMessage message = stream.next();
            while (message != null) {
                handle(message);
                message = stream.next();
            }
        }

        private void handle(WatchMessage message) {
            Machine machine = incarnation.machine();
            switch (message) {
                case WatchMessage.Events events -> {
                    StringBuilder text = new StringBuilder();
                    long revision = 0;
                    for (WatchEvent event : events.events()) {
                        if (event.revision() != revision && revision != 0) {
                            workload.checkRevision(machine, revision, text.toString());
                            text.setLength(0);
                        }
                        revision = event.revision();
                        text.append(formatEvent(event));
                        workload.notifyLeaseWorkloadIfDelete(event);
                    }
                    workload.checkRevision(machine, revision, text.toString());
                }
                case WatchMessage.LargeEvents(var id, var revision, var cursor, var query) -> {
                    List<WatchEvent> events = new ArrayList<>();
                    for (WatchEvent event; (event = cursor.peek()) != null; cursor.advance()) {
                        events.add(event);
                    }
                    handle(new WatchMessage.Events(id, revision, events, query));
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
