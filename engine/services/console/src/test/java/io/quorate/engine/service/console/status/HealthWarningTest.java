package io.quorate.engine.service.console.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

class HealthWarningTest {
    private static List<String> remediationCommands(
            long dbSize, long lag, long clockMillis, String... alarms) {
        var progress = new ClusterStatus.Progress(2, lag, dbSize, clockMillis);
        var member =
                new ClusterStatus.Peer(
                        "a1",
                        "a",
                        List.of(),
                        List.of(),
                        true,
                        true,
                        false,
                        true,
                        Optional.of(progress));
        var disk = new ClusterStatus.Disk(dbSize, dbSize, 100, 1L << 40);
        var status = new ClusterStatus("c", 2, 77, -1, disk, List.of(alarms), List.of(member));
        return HealthWarning.warningsFor(status).stream().map(HealthWarning::command).toList();
    }

    @Test
    void healthWarningIncludesRemediationCommand() {
        String reclaimSpaceCommand = "etcdctl compaction --physical 77 && etcdctl defrag --cluster";
        assertEquals(List.of(), remediationCommands(80, 1000, 1000));
        assertEquals(List.of(reclaimSpaceCommand), remediationCommands(81, 0, 0));
        assertEquals(
                List.of(reclaimSpaceCommand + " && etcdctl alarm disarm"),
                remediationCommands(1, 0, 0, "NOSPACE"));
        assertEquals(
                List.of("etcdctl endpoint status --cluster -w table"),
                remediationCommands(1, 1001, 0));
        assertEquals(List.of("timedatectl status"), remediationCommands(1, 0, -1001));
    }
}
