package io.quorate.engine.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

class AdviceTest {
    private static List<String> commands(long bytes, long lag, long clockMillis, String... alarms) {
        var progress = new ClusterFacts.Progress(2, lag, bytes, clockMillis);
        var member =
                new ClusterFacts.Peer(
                        "a1",
                        "a",
                        List.of(),
                        List.of(),
                        true,
                        true,
                        false,
                        true,
                        Optional.of(progress));
        var disk = new ClusterFacts.Disk(bytes, bytes, 100, 1L << 40);
        var facts = new ClusterFacts("c", 2, 77, -1, disk, List.of(alarms), List.of(member));
        return Advice.on(facts).stream().map(Advice::command).toList();
    }

    @Test
    void whatIsNotWellComesWithItsCommand() {
        String shrink = "etcdctl compaction --physical 77 && etcdctl defrag --cluster";
        assertEquals(List.of(), commands(80, 1000, 1000));
        assertEquals(List.of(shrink), commands(81, 0, 0));
        assertEquals(List.of(shrink + " && etcdctl alarm disarm"), commands(1, 0, 0, "NOSPACE"));
        assertEquals(List.of("etcdctl endpoint status --cluster -w table"), commands(1, 1001, 0));
        assertEquals(List.of("timedatectl status"), commands(1, 0, -1001));
    }
}
