package io.quorate.engine.service.console.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Something that is not well, and what to do next.
 *
 * @param grave whether clients are refused because of it
 * @param command for a shell; what a member has said about itself is never a part of it
 */
public record HealthWarning(boolean grave, String what, String next, String command) {
    private static final long MAX_LAG_ENTRIES = 1000;
    private static final long MAX_CLOCK_SKEW_MILLIS = 1000;
    private static final long LOW_SPACE_BYTES = 256 << 20;
    private static final double MAX_QUOTA_USAGE = 0.8;
    private static final String STATUS_COMMAND = "etcdctl endpoint status --cluster -w table";
    private static final String DEFRAG_COMMAND = "etcdctl defrag --cluster";

    /** All that is not well, the grave first. */
    static List<HealthWarning> evaluate(ClusterStatus status) {
        List<HealthWarning> warnings = new ArrayList<>();
        if (status.members().stream().noneMatch(ClusterStatus.Peer::leader)) {
            warnings.add(
                    new HealthWarning(
                            true,
                            "This member has no leader.",
                            "It takes no writes until a majority reach each other. Start the"
                                    + " members that are down, and check the network between the peer"
                                    + " URLs. Ask each for its view:",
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
                            "The alarm NOSPACE is raised: puts are refused.",
                            "Delete what is not needed, drop the history, then clear the alarm.",
                            reclaimSpaceCommand(status) + " && etcdctl alarm disarm");
            case "CORRUPT" ->
                    new HealthWarning(
                            true,
                            "The alarm CORRUPT is raised: members differ.",
                            "Find the member whose hash differs, replace it, then clear the alarm.",
                            "etcdctl endpoint hashkv --cluster -w table");
            default ->
                    new HealthWarning(
                            true,
                            "The alarm " + alarm + " is raised.",
                            "Read the log of the member that has raised it.",
                            "etcdctl alarm list");
        };
    }

    private static Optional<HealthWarning> checkDisk(ClusterStatus status) {
        ClusterStatus.Disk disk = status.disk();
        if (disk.free() < LOW_SPACE_BYTES) {
            return warning(
                    "The disk of this member has " + (disk.free() >> 20) + " MiB left.",
                    "Make room on the file system of its data directory.",
                    "df -h");
        }
        if (disk.quota() > 0 && disk.bytes() > MAX_QUOTA_USAGE * disk.quota()) {
            return warning(
                    "The data takes " + 100 * disk.bytes() / disk.quota() + "% of the quota.",
                    "Drop the history, or raise --quota-backend-bytes.",
                    reclaimSpaceCommand(status));
        }
        if (disk.bytes() - disk.inUse() > Math.max(LOW_SPACE_BYTES, disk.inUse())) {
            return warning(
                    "More than half of this member's files is unused.",
                    "Give the space back.",
                    DEFRAG_COMMAND);
        }
        return Optional.empty();
    }

    private static Optional<HealthWarning> checkMember(ClusterStatus.Peer member) {
        String name = "Member " + (member.name().isEmpty() ? member.id() : member.name());
        String removeCommand = "etcdctl member remove " + member.id();
        if (member.name().isEmpty()) {
            return warning(
                    name + " was added and has not started.",
                    "Start it with --initial-cluster-state=existing. If it was a mistake:",
                    removeCommand);
        }
        if (!member.answers()) {
            return warning(
                    name + " does not answer.",
                    "Start it, or check the network to its peer URL."
                            + " If it is lost for good, and a majority runs:",
                    removeCommand);
        }
        if (member.progress().isEmpty()) return Optional.empty();
        ClusterStatus.Progress progress = member.progress().get();
        if (progress.lag() > MAX_LAG_ENTRIES) {
            return warning(
                    name + " is " + progress.lag() + " entries behind.",
                    "If the number does not fall, look at its disk and its network.",
                    STATUS_COMMAND);
        }
        if (Math.abs(progress.clockMillis()) > MAX_CLOCK_SKEW_MILLIS) {
            return warning(
                    name
                            + " has a clock that differs by "
                            + Math.abs(progress.clockMillis())
                            + " ms.",
                    "Certificates and tokens end by the clock. Check it on both machines.",
                    "timedatectl status");
        }
        if (!member.learner()) return Optional.empty();
        return warning(
                name + " is a learner that has caught up.",
                "Give it its vote.",
                "etcdctl member promote " + member.id());
    }

    private static String reclaimSpaceCommand(ClusterStatus status) {
        if (status.compacted() >= status.revision()) return DEFRAG_COMMAND;
        return "etcdctl compaction --physical " + status.revision() + " && " + DEFRAG_COMMAND;
    }

    private static Optional<HealthWarning> warning(String what, String next, String command) {
        return Optional.of(new HealthWarning(false, what, next, command));
    }
}
