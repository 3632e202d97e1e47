package io.quorate.engine.service.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.witness.WitnessStatus;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

class HealthWarningTest {
    private static final String RECLAIM_SPACE =
            "etcdctl compaction --physical 77 && etcdctl defrag --cluster";

    private final MetricRegistry metrics = new MetricRegistry();
    private Optional<ClusterStatus.Witness> witness = Optional.empty();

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
                        query.automation(),
                        witness,
                        alarms.stream()
                                .map(type -> new ClusterStatus.ActiveAlarm(type, "a1"))
                                .toList(),
                        List.of(members)));
    }

    private List<String> remediationCommands(
            long dbSize, long lag, long clockMillis, String... alarms) {
        var progress = new ClusterStatus.Progress(2, lag, dbSize, clockMillis, false, 0);
        return warnings(dbSize, List.of(alarms), member("a1", true, Optional.of(progress))).stream()
                .map(HealthWarning::command)
                .toList();
    }

    @Test
    void healthWarningIncludesRemediationCommand() {
        assertEquals(List.of(), remediationCommands(80, 1000, 1000));
        assertEquals(List.of(RECLAIM_SPACE), remediationCommands(81, 0, 0));
        assertEquals(
                List.of(RECLAIM_SPACE + "; etcdctl alarm disarm"),
                remediationCommands(1, 0, 0, "NOSPACE"));
        assertEquals(
                List.of("etcdctl endpoint status --cluster -w table"),
                remediationCommands(1, 1001, 0));
        assertEquals(List.of("timedatectl status"), remediationCommands(1, 0, -1001));
    }

    @Test
    void removalOfUnreachableMemberIsOnlyALastResortAndNeedsALeader() {
        var progress = Optional.of(new ClusterStatus.Progress(2, 0, 1, 0, false, 0));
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
    void promotionIsSuggestedForALearnerButNotForAReplica() {
        var leader = member("a1", true, Optional.empty());
        for (boolean replica : List.of(false, true)) {
            var progress = Optional.of(new ClusterStatus.Progress(2, 0, 1, 0, replica, 0));
            var learner =
                    new ClusterStatus.Peer(
                            "b2", "b", List.of(), List.of(), false, false, true, true, "", "",
                            progress);
            assertEquals(
                    !replica,
                    warnings(1, List.of(), leader, learner).stream()
                            .anyMatch(warning -> warning.command().contains("promote")));
        }
    }

    @Test
    void nearlyFullStateShareIsReported() {
        metrics.gauge("quorate_memory_capacity_bytes", "", () -> 1e10, "share", "state");
        metrics.gauge("quorate_memory_used_bytes", "", () -> 8e9, "share", "state");
        assertEquals(List.of(), remediationCommands(1, 0, 0));
        metrics.gauge("quorate_memory_used_bytes", "", () -> 8.1e9, "share", "state");
        assertEquals(List.of(RECLAIM_SPACE), remediationCommands(1, 0, 0));
    }

    private void setActivity(String current) {
        for (String activity :
                List.of(
                        "stable",
                        "adding_member",
                        "waiting_for_configuration",
                        "waiting_for_peers",
                        "waiting_for_quorum")) {
            metrics.gauge(
                    "quorate_membership_activity",
                    "",
                    () -> activity.equals(current) ? 1 : 0,
                    "activity",
                    activity);
        }
        metrics.gauge("quorate_membership_desired_size", "", () -> 5);
    }

    @Test
    void automationIsReportedOnlyIfItIsUsed() {
        var query = new MetricsQuery(metrics);
        assertEquals(Optional.empty(), query.automation());
        setActivity("adding_member");
        assertEquals(
                Optional.of(new ClusterStatus.Automation("adding_member", 5)), query.automation());
    }

    @Test
    void waitingAutomationIsReportedWithTheNextStep() {
        var leader =
                member("a1", true, Optional.of(new ClusterStatus.Progress(2, 0, 1, 0, false, 0)));
        Map.of(
                        "waiting_for_configuration",
                        "Correct the file",
                        "waiting_for_peers",
                        "Start all 5 desired members",
                        "waiting_for_quorum",
                        "raise restore-id")
                .forEach((activity, nextStep) -> {
                    setActivity(activity);
                    HealthWarning warning = warnings(1, List.of(), leader).getFirst();
                    assertTrue(warning.remediation().contains(nextStep), warning::toString);
                    assertEquals(activity.equals("waiting_for_quorum"), warning.critical());
                });
        setActivity("stable");
        assertEquals(List.of(), warnings(1, List.of(), leader));
    }

    @Test
    void manualMembershipChangesAreNotSuggestedWithAutomation() {
        var progress = Optional.of(new ClusterStatus.Progress(2, 0, 1, 0, false, 0));
        ClusterStatus.Peer[] members = {
            member("a1", true, progress),
            member("b2", false, Optional.empty()),
            learner("c3", "", Optional.empty()),
            learner("d4", "m-d4", progress)
        };
        assertEquals(3, warnings(1, List.of(), members).size());

        setActivity("adding_member");
        List<HealthWarning> warnings = warnings(1, List.of(), members);

        assertEquals(
                List.of("Member m-b2 is unreachable."),
                warnings.stream().map(HealthWarning::summary).toList());
        assertEquals(Optional.empty(), warnings.getFirst().lastResort());
    }

    @Test
    void witnessIsReportedWhileAFailureWouldStopTheCluster() {
        for (WitnessStatus.State state : WitnessStatus.State.values()) {
            witness = Optional.of(new ClusterStatus.Witness(state.toString(), "", ""));
            List<Boolean> expected =
                    switch (state) {
                        case INACTIVE, PROTECTED -> List.of();
                        case UNPROTECTED, ALONE -> List.of(false);
                        case WAITING, DIVERGED -> List.of(true);
                    };
            // The first warning is that of the missing leader.
            assertEquals(
                    expected,
                    warnings(1, List.of()).stream().skip(1).map(HealthWarning::critical).toList(),
                    state::toString);
        }
    }

    private static ClusterStatus.Peer learner(
            String id, String name, Optional<ClusterStatus.Progress> progress) {
        return new ClusterStatus.Peer(
                id,
                name,
                List.of(),
                List.of(),
                false,
                false,
                true,
                progress.isPresent(),
                "",
                "",
                progress);
    }

    @Test
    void laggingBackupIsReported() {
        metrics.gauge("quorate_backup_lag_seconds", "", () -> 60.5);
        assertEquals(List.of(), remediationCommands(1, 0, 0));
        metrics.gauge("quorate_backup_lag_seconds", "", () -> 61);
        assertEquals(List.of("etcdctl snapshot save snapshot.db"), remediationCommands(1, 0, 0));
    }
}
