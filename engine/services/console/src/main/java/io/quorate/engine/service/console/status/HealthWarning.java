package io.quorate.engine.service.console.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A health problem and its remediation.
 *
 * @param critical whether the problem causes client requests to be rejected
 * @param summary a description of the problem
 * @param remediation the recommended action
 * @param command a shell command; never contains text supplied by a member
 */
public record HealthWarning(boolean critical, String summary, String remediation, String command) {
    private static final long MAX_LAG_ENTRIES = 1000;
    private static final long MAX_CLOCK_SKEW_MILLIS = 1000;
    private static final long LOW_SPACE_BYTES = 256 << 20;
    private static final double MAX_QUOTA_USAGE = 0.8;
    private static final String STATUS_COMMAND = "etcdctl endpoint status --cluster -w table";
    private static final String DEFRAG_COMMAND = "etcdctl defrag --cluster";

    /** Returns all current problems, the critical ones first. */
    static List<HealthWarning> warningsFor(ClusterStatus status) {
        List<HealthWarning> warnings = new ArrayList<>();
        if (status.members().stream().noneMatch(ClusterStatus.Peer::leader)) {
            warnings.add(
                    new HealthWarning(
                            true,
                            "This member has no leader.",
                            "It cannot accept writes until a quorum of members is connected. Start"
                                    + " the members that are down and check the network between the"
                                    + " peer URLs. Check the status of each member:",
                            "etcdctl endpoint status -w table"));
        }
        for (String alarm : status.alarms()) warnings.add(forAlarm(alarm, status));
        checkDisk(status).ifPresent(warnings::add);
        for (ClusterStatus.Peer member : status.members()) {
            checkMember(member).ifPresent(warnings::add);
        }
        return warnings;
    }

    private static HealthWarning forAlarm(String alarm, ClusterStatus status) {
        return switch (alarm) {
            case "NOSPACE" ->
                    new HealthWarning(
                            true,
                            "The NOSPACE alarm is active: writes are rejected.",
                            "Delete unneeded keys, compact and defragment, then disarm the alarm.",
                            reclaimSpaceCommand(status) + " && etcdctl alarm disarm");
            case "CORRUPT" ->
                    new HealthWarning(
                            true,
                            "The CORRUPT alarm is active: the members' data is inconsistent.",
                            "Find the member whose hash differs, replace it, then disarm the"
                                    + " alarm.",
                            "etcdctl endpoint hashkv --cluster -w table");
            default ->
                    new HealthWarning(
                            true,
                            "The " + alarm + " alarm is active.",
                            "Check the log of the member that raised it.",
                            "etcdctl alarm list");
        };
    }

    private static Optional<HealthWarning> checkDisk(ClusterStatus status) {
        ClusterStatus.Disk disk = status.disk();
        if (disk.free() < LOW_SPACE_BYTES) {
            return nonCriticalWarning(
                    "This member has only " + (disk.free() >> 20) + " MiB of free disk space.",
                    "Free up space on the file system of its data directory.",
                    "df -h");
        }
        if (disk.quota() > 0 && disk.inUse() > MAX_QUOTA_USAGE * disk.quota()) {
            return nonCriticalWarning(
                    "The database uses " + 100 * disk.inUse() / disk.quota() + "% of the quota.",
                    "Compact and defragment, or raise --quota-backend-bytes.",
                    reclaimSpaceCommand(status));
        }
        if (disk.bytes() - disk.inUse() > Math.max(LOW_SPACE_BYTES, disk.inUse())) {
            return nonCriticalWarning(
                    "More than half of this member's database size is unused.",
                    "Defragment to reclaim the space.",
                    DEFRAG_COMMAND);
        }
        return Optional.empty();
    }

    private static Optional<HealthWarning> checkMember(ClusterStatus.Peer member) {
        String name = "Member " + (member.name().isEmpty() ? member.id() : member.name());
        String removeCommand = "etcdctl member remove " + member.id();
        if (member.name().isEmpty()) {
            return nonCriticalWarning(
                    name + " was added but has not started.",
                    "Start it with --initial-cluster-state=existing. If it was added by mistake:",
                    removeCommand);
        }
        if (!member.reachable()) {
            return nonCriticalWarning(
                    name + " is unreachable.",
                    "Start it, or check the network to its peer URL."
                            + " If it is permanently lost and the cluster has a quorum:",
                    removeCommand);
        }
        if (member.progress().isEmpty()) return Optional.empty();
        ClusterStatus.Progress progress = member.progress().get();
        if (progress.lag() > MAX_LAG_ENTRIES) {
            return nonCriticalWarning(
                    name + " is " + progress.lag() + " entries behind.",
                    "If the lag does not decrease, check its disk and network.",
                    STATUS_COMMAND);
        }
        if (Math.abs(progress.clockMillis()) > MAX_CLOCK_SKEW_MILLIS) {
            return nonCriticalWarning(
                    name + " has a clock skew of " + Math.abs(progress.clockMillis()) + " ms.",
                    "Certificate and token expiry depend on the clock. Check it on both hosts.",
                    "timedatectl status");
        }
        if (!member.learner()) return Optional.empty();
        return nonCriticalWarning(
                name + " is a learner that has caught up.",
                "Promote it to a voting member.",
                "etcdctl member promote " + member.id());
    }

    private static String reclaimSpaceCommand(ClusterStatus status) {
        if (status.compacted() >= status.revision()) return DEFRAG_COMMAND;
        return "etcdctl compaction --physical " + status.revision() + " && " + DEFRAG_COMMAND;
    }

    private static Optional<HealthWarning> nonCriticalWarning(
            String summary, String remediation, String command) {
        return Optional.of(new HealthWarning(false, summary, remediation, command));
    }
}
