package io.quorate.engine.service.console.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

class HealthWarningTest {
    private static final String RECLAIM_SPACE =
            "etcdctl compaction --physical 77 && etcdctl defrag --cluster";

    private final MetricRegistry metrics = new MetricRegistry();

    private static ClusterStatus.Peer member(
            String id, boolean leader, Optional<ClusterStatus.Progress> progress) {
        return new ClusterStatus.Peer(
                id,
                "m-" + id,
                List.of(),
                List.of(),
                leader,
                leader,
                false,
                progress.isPresent(),
                "",
                "",
                progress);
    }

    private List<HealthWarning> warnings(
            long dbSize, List<String> alarms, ClusterStatus.Peer... members) {
        var disk = new ClusterStatus.Disk(dbSize, dbSize, 100, 1L << 40);
        var query = new MetricsQuery(metrics);
        return HealthWarning.warningsFor(
                new ClusterStatus(
                        "c",
                        2,
                        77,
                        -1,
                        disk,
                        query.memory(),
                        query.backup(),
                        alarms,
                        List.of(members)));
    }

    private List<String> remediationCommands(
            long dbSize, long lag, long clockMillis, String... alarms) {
        var progress = new ClusterStatus.Progress(2, lag, dbSize, clockMillis);
        return warnings(dbSize, List.of(alarms), member("a1", true, Optional.of(progress))).stream()
                .map(HealthWarning::command)
                .toList();
    }

    @Test
    void healthWarningIncludesRemediationCommand() {
        assertEquals(List.of(), remediationCommands(80, 1000, 1000));
        assertEquals(List.of(RECLAIM_SPACE), remediationCommands(81, 0, 0));
        assertEquals(
                List.of(RECLAIM_SPACE + " && etcdctl alarm disarm"),
                remediationCommands(1, 0, 0, "NOSPACE"));
        assertEquals(
                List.of("etcdctl endpoint status --cluster -w table"),
                remediationCommands(1, 1001, 0));
        assertEquals(List.of("timedatectl status"), remediationCommands(1, 0, -1001));
    }

    @Test
    void removalOfUnreachableMemberIsOnlyALastResortAndNeedsALeader() {
        var progress = Optional.of(new ClusterStatus.Progress(2, 0, 1, 0));
        var deadMember = member("b2", false, Optional.empty());

        HealthWarning warning =
                warnings(1, List.of(), member("a1", true, progress), deadMember).getFirst();
        assertEquals("etcdctl endpoint health --cluster", warning.command());
        assertEquals("etcdctl member remove b2", warning.lastResort().orElseThrow().command());

        warning = warnings(1, List.of(), member("a1", false, progress), deadMember).getLast();
        assertEquals("Member m-b2 is unreachable.", warning.summary());
        assertEquals(Optional.empty(), warning.lastResort());
    }

    @Test
    void nearlyFullStateShareIsReported() {
        metrics.gauge("quorate_memory_capacity_bytes", "", () -> 1e10, "share", "state");
        metrics.gauge("quorate_memory_used_bytes", "", () -> 8e9, "share", "state");
        assertEquals(List.of(), remediationCommands(1, 0, 0));
        metrics.gauge("quorate_memory_used_bytes", "", () -> 8.1e9, "share", "state");
        assertEquals(List.of(RECLAIM_SPACE), remediationCommands(1, 0, 0));
    }

    @Test
    void laggingBackupIsReported() {
        metrics.gauge("quorate_backup_lag_seconds", "", () -> 60.5);
        assertEquals(List.of(), remediationCommands(1, 0, 0));
        metrics.gauge("quorate_backup_lag_seconds", "", () -> 61);
        assertEquals(List.of("etcdctl snapshot save snapshot.db"), remediationCommands(1, 0, 0));
    }
}
