package io.quorate.engine.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Something that is not well, and what to do next.
 *
 * @param grave whether clients are refused because of it
 * @param command for a shell; what a member has said about itself is never a part of it
 */
record Advice(boolean grave, String what, String next, String command) {
    private static final long LAG_MAX = 1000;
    private static final long CLOCK_MILLIS_MAX = 1000;
    private static final long LITTLE_BYTES = 256 << 20;
    private static final double QUOTA_SHARE_MAX = 0.8;
    private static final String STATUS = "etcdctl endpoint status --cluster -w table";
    private static final String DEFRAG = "etcdctl defrag --cluster";

    /** All that is not well, the grave first. */
    static List<Advice> on(ClusterFacts facts) {
        List<Advice> all = new ArrayList<>();
        if (facts.members().stream().noneMatch(ClusterFacts.Peer::leader)) {
            all.add(
                    new Advice(
                            true,
                            "This member has no leader.",
                            "It takes no writes until a majority reach each other. Start the members"
                                    + " that are down, and check the network between the peer URLs."
                                    + " Ask each for its view:",
                            "etcdctl endpoint status -w table"));
        }
        for (String alarm : facts.alarms()) all.add(onAlarm(alarm, facts));
        onDisk(facts).ifPresent(all::add);
        for (ClusterFacts.Peer member : facts.members()) onMember(member).ifPresent(all::add);
        return all;
    }

    private static Advice onAlarm(String alarm, ClusterFacts facts) {
        return switch (alarm) {
            case "NOSPACE" ->
                    new Advice(
                            true,
                            "The alarm NOSPACE is raised: puts are refused.",
                            "Delete what is not needed, drop the history, then clear the alarm.",
                            shrink(facts) + " && etcdctl alarm disarm");
            case "CORRUPT" ->
                    new Advice(
                            true,
                            "The alarm CORRUPT is raised: members differ.",
                            "Find the member whose hash differs, replace it, then clear the alarm.",
                            "etcdctl endpoint hashkv --cluster -w table");
            default ->
                    new Advice(
                            true,
                            "The alarm " + alarm + " is raised.",
                            "Read the log of the member that has raised it.",
                            "etcdctl alarm list");
        };
    }

    private static Optional<Advice> onDisk(ClusterFacts facts) {
        ClusterFacts.Disk disk = facts.disk();
        if (disk.free() < LITTLE_BYTES) {
            return warning(
                    "The disk of this member has " + (disk.free() >> 20) + " MiB left.",
                    "Make room on the file system of its data directory.",
                    "df -h");
        }
        if (disk.quota() > 0 && disk.bytes() > QUOTA_SHARE_MAX * disk.quota()) {
            return warning(
                    "The data takes " + 100 * disk.bytes() / disk.quota() + "% of the quota.",
                    "Drop the history, or raise --quota-backend-bytes.",
                    shrink(facts));
        }
        if (disk.bytes() - disk.inUse() > Math.max(LITTLE_BYTES, disk.inUse())) {
            return warning(
                    "More than half of this member's files is unused.",
                    "Give the space back.",
                    DEFRAG);
        }
        return Optional.empty();
    }

    private static Optional<Advice> onMember(ClusterFacts.Peer member) {
        String name = "Member " + (member.name().isEmpty() ? member.id() : member.name());
        String remove = "etcdctl member remove " + member.id();
        if (member.name().isEmpty()) {
            return warning(
                    name + " was added and has not started.",
                    "Start it with --initial-cluster-state=existing. If it was a mistake:",
                    remove);
        }
        if (!member.answers()) {
            return warning(
                    name + " does not answer.",
                    "Start it, or check the network to its peer URL."
                            + " If it is lost for good, and a majority runs:",
                    remove);
        }
        if (member.progress().isEmpty()) return Optional.empty();
        ClusterFacts.Progress progress = member.progress().get();
        if (progress.lag() > LAG_MAX) {
            return warning(
                    name + " is " + progress.lag() + " entries behind.",
                    "If the number does not fall, look at its disk and its network.",
                    STATUS);
        }
        if (Math.abs(progress.clockMillis()) > CLOCK_MILLIS_MAX) {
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

    private static String shrink(ClusterFacts facts) {
        if (facts.compacted() >= facts.revision()) return DEFRAG;
        return "etcdctl compaction --physical " + facts.revision() + " && " + DEFRAG;
    }

    private static Optional<Advice> warning(String what, String next, String command) {
        return Optional.of(new Advice(false, what, next, command));
    }
}
