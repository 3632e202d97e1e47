package io.quorate.engine.service.support;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** The problems that a support archive names in addition to the console's warnings. */
final class ArchiveWarnings {
    private static final int MIN_CPU_PERCENT = 25;
    private static final Duration SLOW_FSYNC = Duration.ofMillis(50);

    private ArchiveWarnings() {}

    /**
     * Returns one line for each problem.
     *
     * @param cpuPercent the share of a core that a busy thread gets
     * @param fsync the mean of the last fsyncs
     */
    static List<String> of(ClusterStatus status, int cpuPercent, Duration fsync) {
        List<String> warnings = new ArrayList<>();
        boolean lacksCpu = cpuPercent < MIN_CPU_PERCENT;
        if (lacksCpu) {
            warnings.add(
                    "This member gets too little CPU time: a busy thread had %d%% of one core. Raise its CPU limit, or move other work off its host."
                            .formatted(cpuPercent));
        }
        // The time of an fsync includes the wait for a core after it.
        if (fsync.compareTo(SLOW_FSYNC.multipliedBy(lacksCpu ? 10 : 1)) > 0) {
            warnings.add(
                    "This member's disk is slow: its last fsyncs took %d ms on average. Give it a faster disk, or one that nothing else writes to."
                            .formatted(fsync.toMillis()));
        }
        var versions = new TreeSet<String>();
        for (ClusterStatus.Peer member : status.members()) {
            if (!member.version().isEmpty()) versions.add(member.version());
        }
        if (versions.size() > 1) {
            warnings.add(
                    "The members run different versions: %s. Finish the upgrade."
                            .formatted(String.join(", ", versions)));
        }
        ClusterStatus.Disk disk = status.disk();
        if (disk.quota() > 0 && disk.inUse() > disk.quota() / 2 && status.compacted() <= 0) {
            warnings.add(
                    "The store is filling: it uses more than half of its quota, and its history has never been compacted. Set --auto-compaction-retention.");
        }
        return warnings;
    }
}
