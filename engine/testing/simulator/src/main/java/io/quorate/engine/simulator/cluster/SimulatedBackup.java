package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.automation.Backups;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.PendingMember;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;

/**
 * The backup store of a {@link Deployment}. A history is only its last index, and a restored
 * cluster starts without keys: what is checked is that its founders restore the same point, once.
 */
final class SimulatedBackup {
    private final SequencedMap<String, Long> lastIndexByHistory = new LinkedHashMap<>();
    private final RandomGenerator random;
    private long lastRestoreId;

    /** Whether every access by a host fails. */
    boolean unreachable;

    SimulatedBackup(RandomGenerator random) {
        this.random = random;
    }

    boolean holdsHistory() {
        return !lastIndexByHistory.isEmpty();
    }

    long lastRestoreId() {
        return lastRestoreId;
    }

    /** Begins the history of a cluster, unless it has one. */
    void begin(long clusterId) {
        if (!unreachable) lastIndexByHistory.putIfAbsent(Long.toHexString(clusterId), 0L);
    }

    private void requireReachable() throws IOException {
        if (unreachable) throw new IOException("the simulated backup is unreachable");
    }

    /** Returns the access of one host. */
    Backups accessFrom(ManagedHost host) {
        return new Backups() {
            @Override
            public boolean holdsHistory() throws IOException {
                requireReachable();
                return SimulatedBackup.this.holdsHistory();
            }

            @Override
            public long lastRestoreId() throws IOException {
                requireReachable();
                return lastRestoreId;
            }

            @Override
            public void recordRestore(long restoreId, long clusterId) throws IOException {
                requireReachable();
                host.perform(
                        StepFault.Operation.RECORD_RESTORE,
                        () -> lastRestoreId = Math.max(lastRestoreId, restoreId));
            }

            @Override
            public String check(Restore request) throws IOException {
                if (!holdsHistory()) throw new IOException("the simulated backup is empty");
                return lastIndexByHistory.lastEntry().getKey();
            }

            @Override
            public RestorePoint stage(List<PendingMember> founders, Restore request, String history)
                    throws IOException {
                var point =
                        new RestorePoint(
                                request.id(),
                                history,
                                lastIndexByHistory.getOrDefault(history, 0L));
                stage(founders, point);
                // A late upload makes the next founder restore another point.
                if (random.nextInt(5) == 0) {
                    lastIndexByHistory.put(point.history(), point.index() + 1);
                }
                return point;
            }

            @Override
            public void stage(List<PendingMember> founders, RestorePoint point) throws IOException {
                requireReachable();
                host.volume().stage(new Formation(founders, Optional.of(point)));
            }
        };
    }
}
