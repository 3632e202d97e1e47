package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.backup.capture.SimulatedCluster.State;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Segment;
import io.quorate.spi.storage.LogEntry;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Restores every combination of objects that the format permits, and asserts that each result is a
 * state that some cluster really had, and had no later than the objects claim.
 */
final class BackupChecker {
    final List<History> histories;
    final List<Generation> generations = new ArrayList<>();
    final List<SegmentName> segments = new ArrayList<>();

    private final Simulation simulation;
    private final Catalog catalog;
    private final BackupReader reader;
    private final Set<State> restorable = new HashSet<>();

    private record Position(LogPoint point, State state) {}

    private record Stored(SegmentName name, Segment segment) {}

    BackupChecker(Simulation simulation, MapStore store) {
        this.simulation = simulation;
        this.catalog = new Catalog(store);
        this.reader = new BackupReader(store, Optional.of(new MaskingDecorator()));
        try {
            histories = catalog.histories();
            for (History history : histories) restoreAll(history);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean canRestore(State state) {
        return restorable.contains(state);
    }

    long gaps() {
        return generations.stream().filter(g -> g.origin() == Generation.Origin.GAP).count();
    }

    /** Asserts that every state that a cluster has had since a time can be restored. */
    void assertRestorableSince(SimulatedCluster cluster, Instant time) {
        for (long index = cluster.lastIndex(); index > 0; index--) {
            assertTrue(canRestore(cluster.state(index)), "cannot restore index " + index);
            if (!simulation.commitTimes.get(cluster.state(index)).isAfter(time)) return;
        }
    }

    private void restoreAll(History history) throws IOException {
        Deque<Position> pending = new ArrayDeque<>();
        Map<Long, List<Stored>> byIndexBeforeEntry = new HashMap<>();
        for (Generation generation : catalog.generations(history)) {
            generations.add(generation);
            Optional<ManifestName> manifest = catalog.contents(generation).manifest();
            if (manifest.isPresent() && catalog.firstMissingPart(manifest.get()).isEmpty()) {
                pending.add(restoreSnapshot(manifest.get()));
            }
            for (Catalog.ListedSegment listed : catalog.segments(generation)) {
                segments.add(listed.name());
                var stored = new Stored(listed.name(), reader.readSegment(listed.name()));
                for (LogEntry entry : stored.segment.entries()) {
                    byIndexBeforeEntry
                            .computeIfAbsent(entry.index() - 1, _ -> new ArrayList<>())
                            .add(stored);
                }
            }
        }
        Set<Position> visited = new HashSet<>();
        for (Position position; (position = pending.poll()) != null; ) {
            if (!visited.add(position)) continue;
            for (Stored stored :
                    byIndexBeforeEntry.getOrDefault(position.point.index(), List.of())) {
                if (stored.segment.continues(position.point)) pending.add(replay(stored, position));
            }
        }
    }

    private Position restoreSnapshot(ManifestName name) throws IOException {
        ByteBuffer firstPart = ByteBuffer.wrap(reader.readPart(name.generation(), 0));
        var state = new State(firstPart.getLong(), firstPart.getLong());
        assertEquals(state.revision(), name.generation().stamp().revision());
        assertFalse(commitTime(state).isAfter(name.generation().stamp().time()));
        restorable.add(state);
        return new Position(reader.readManifest(name).point(), state);
    }

    private Position replay(Stored stored, Position from) {
        State state = from.state;
        for (LogEntry entry : stored.segment.entriesAfter(from.point)) {
            state = state.apply(entry);
            Instant before = commitTime(state).minusNanos(1);
            assertTrue(
                    stored.segment.lastIndexAt(before) < entry.index(), "a time mark is too early");
            restorable.add(state);
        }
        assertTrue(
                stored.name.stamp().revision() <= state.revision(),
                "a name overstates its revision");
        return new Position(stored.segment.end(), state);
    }

    private Instant commitTime(State state) {
        Instant time = simulation.commitTimes.get(state);
        assertNotNull(time, "a restore combines the logs of two clusters");
        return time;
    }
}
