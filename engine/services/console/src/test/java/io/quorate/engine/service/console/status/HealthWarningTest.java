package io.quorate.engine.service.console.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

class HealthWarningTest {
    private static List<String> commands(long bytes, long lag, long clockMillis, String... alarms) {
        var progress = new ClusterStatus.Progress(2, lag, bytes, clockMillis);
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
        var disk = new ClusterStatus.Disk(bytes, bytes, 100, 1L << 40);
        var status = new ClusterStatus("c", 2, 77, -1, disk, List.of(alarms), List.of(member));
        return HealthWarning.evaluate(status).stream().map(HealthWarning::command).toList();
    }

    @Test
    void healthWarningIncludesRemediationCommand() {
        String reclaimSpace = "etcdctl compaction --physical 77 && etcdctl defrag --cluster";
        assertEquals(List.of(), commands(80, 1000, 1000));
        assertEquals(List.of(reclaimSpace), commands(81, 0, 0));
        assertEquals(
                List.of(reclaimSpace + " && etcdctl alarm disarm"), commands(1, 0, 0, "NOSPACE"));
        assertEquals(List.of("etcdctl endpoint status --cluster -w table"), commands(1, 1001, 0));
        assertEquals(List.of("timedatectl status"), commands(1, 0, -1001));
    }
}
