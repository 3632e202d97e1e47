package io.quorate.engine.service.support;

import io.quorate.api.common.Product;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A health problem and its remediation.
 *
 * @param critical whether the problem causes client requests to be rejected
 * @param summary a description of the problem
 * @param remediation the recommended action
 * @param command a shell command, or empty; never contains text supplied by a member
 * @param lastResort an irreversible action, for the case that the remediation is impossible
 */
public record HealthWarning(
        boolean critical,
        String summary,
        String remediation,
        String command,
        Optional<LastResort> lastResort) {
    /** The free disk space below which a member is reported as short of space. */
    public static final long LOW_SPACE_BYTES = 256 << 20;

    private static final long MAX_BACKUP_LAG_SECONDS = 60;
    private static final double MAX_STATE_MEMORY_USAGE = 0.8;

    /** A member that is further behind counts as lagging. */
    public static final long MAX_LAG_ENTRIES = 1000;

    private static final long MAX_CLOCK_SKEW_MILLIS = 1000;
    private static final double MAX_QUOTA_USAGE = 0.8;
    private static final String STATUS_COMMAND = "etcdctl endpoint status --cluster -w table";
    private static final String DEFRAG_COMMAND = "etcdctl defrag --cluster";

    /**
     * An irreversible action.
     *
     * @param condition when it is appropriate
     * @param command a shell command; never contains text supplied by a member
     */
    public record LastResort(String condition, String explanation, String command) {
        public LastResort {
            command = Product.CURRENT.rename(command);
        }
    }

    public HealthWarning {
        command = Product.CURRENT.rename(command);
    }

    private HealthWarning(boolean critical, String summary, String remediation, String command) {
        this(critical, summary, remediation, command, Optional.empty());
    }

    /** Returns all current problems, the critical ones first. */
    static List<HealthWarning> warningsFor(ClusterStatus status) {
        List<HealthWarning> warnings = new ArrayList<>();
        boolean hasLeader = status.members().stream().anyMatch(ClusterStatus.Peer::leader);
        if (!hasLeader) {
            warnings.add(
                    new HealthWarning(
                            true,
                            "This member has no leader.",
                            "It cannot accept writes until a quorum of members is connected. Start"
                                    + " the members that are down and check the network between the"
                                    + " peer URLs. Check the status of each member:",
                            "etcdctl endpoint status -w table"));
        }
        status.alarms().stream()
                .map(ClusterStatus.ActiveAlarm::type)
                .distinct()
                .forEach(type -> warnings.add(forAlarm(type, status)));
        status.automation().flatMap(HealthWarning::checkAutomation).ifPresent(warnings::add);
        status.witness().flatMap(HealthWarning::checkWitness).ifPresent(warnings::add);
        checkDisk(status).ifPresent(warnings::add);
        checkMemory(status).ifPresent(warnings::add);
        status.backup().flatMap(HealthWarning::checkBackup).ifPresent(warnings::add);
        for (ClusterStatus.Peer member : status.members()) {
            checkMember(member, hasLeader, status.automation().isEmpty()).ifPresent(warnings::add);
        }
        return warnings;
    }

    private static HealthWarning forAlarm(String alarm, ClusterStatus status) {
        return switch (alarm) {
            case "NOSPACE" -> forNoSpace(status);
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

    /** The command disarms the alarm even if a member that is down cannot be defragmented. */
    private static HealthWarning forNoSpace(ClusterStatus status) {
        String members =
                status.alarms().stream()
                        .filter(alarm -> alarm.type().equals("NOSPACE"))
                        .map(alarm -> nameOf(alarm.member(), status))
                        .collect(Collectors.joining(", "));
        ClusterStatus.Disk disk = status.disk();
        String usage =
                disk.quota() > 0
                        ? "This member uses "
                                + 100 * disk.inUse() / disk.quota()
                                + "% of its quota of "
                                + (disk.quota() >> 20)
                                + " MiB. "
                        : "";
        String advice;
        if (isNearQuota(disk)) {
            advice = "Delete unneeded keys, or raise --quota-backend-bytes. Then select";
        } else if (checkMemory(status).isPresent() || disk.free() < LOW_SPACE_BYTES) {
            advice = "It lacks memory or disk space, as shown below. Correct that. Then select";
        } else {
            advice = "It has room, but the alarm stays until it is cleared. Select";
        }
        return new HealthWarning(
                true,
                "The NOSPACE alarm of " + members + " is active: writes are rejected.",
                usage + advice + " Recover space on the Maintenance screen, or run:",
                reclaimSpaceCommand(status) + "; etcdctl alarm disarm");
    }

    private static String nameOf(String memberId, ClusterStatus status) {
        return status.members().stream()
                .filter(member -> member.id().equals(memberId))
                .map(ClusterStatus.Peer::name)
                .findAny()
                .orElse("member " + memberId);
    }

    private static boolean isNearQuota(ClusterStatus.Disk disk) {
        return disk.quota() > 0 && disk.inUse() > MAX_QUOTA_USAGE * disk.quota();
    }

    /** The other waiting states occur only while no member, and therefore no console, runs. */
    private static Optional<HealthWarning> checkAutomation(ClusterStatus.Automation automation) {
        return switch (automation.activity()) {
            case "waiting_for_quorum" ->
                    Optional.of(
                            new HealthWarning(
                                    true,
                                    "Automatic membership is waiting for a quorum.",
                                    "It never repairs a lost quorum. Start the members that are down, and do not delete any volume. If most members have lost their data, raise restore-id to restore the backup; see \"Quorum loss\" in docs/operations/automatic-membership.md.",
                                    ""));
            case "waiting_for_peers" ->
                    nonCriticalWarning(
                            "Automatic membership is waiting for other members.",
                            "Start all "
                                    + automation.desiredSize()
                                    + " desired members, with the same size. The log of this member names those that do not respond. Compare them with the current members:",
                            "etcdctl member list -w table");
            case "waiting_for_configuration" ->
                    nonCriticalWarning(
                            "Automatic membership cannot read the desired members.",
                            "It changes nothing until it can. Correct the file or the DNS name that the log of this member names.",
                            "");
            default -> Optional.empty();
        };
    }

    /** The description of the state, which has the details, is shown next to the warning. */
    private static Optional<HealthWarning> checkWitness(ClusterStatus.Witness witness) {
        return switch (witness.state()) {
            case "waiting" ->
                    Optional.of(
                            new HealthWarning(
                                    true,
                                    "This member cannot continue without the other voter.",
                                    "Start that member or restore the link, and do not delete any volume; see \"A member is waiting\" in docs/operations/two-hosts.md.",
                                    ""));
            case "diverged" ->
                    Optional.of(
                            new HealthWarning(
                                    true,
                                    "The two voters have different histories.",
                                    "Delete no volume, and choose the data to keep; see \"The members have diverged\" in docs/operations/two-hosts.md.",
                                    ""));
            case "alone" ->
                    nonCriticalWarning(
                            "This member runs alone: new writes are on one disk.",
                            "Start or replace the other voter. Until then, take snapshots:",
                            "etcdctl snapshot save snapshot.db");
            case "unprotected" ->
                    nonCriticalWarning(
                            "The witness does not protect the cluster.",
                            "The failure of one member may stop it. If this lasts, correct the cause that is shown under Witness.",
                            "");
            default -> Optional.empty();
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
        if (isNearQuota(disk)) {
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

    private static Optional<HealthWarning> checkMemory(ClusterStatus status) {
        ClusterStatus.Usage state = status.memory().shares().get("state");
        if (state == null
                || state.capacity() <= 0
                || state.used() <= MAX_STATE_MEMORY_USAGE * state.capacity()) {
            return Optional.empty();
        }
        return nonCriticalWarning(
                "The state uses "
                        + 100 * state.used() / state.capacity()
                        + "% of its memory share.",
                "Writes are rejected when it is full. Raise --memory-limit, or delete unneeded keys and compact.",
                reclaimSpaceCommand(status));
    }

    private static Optional<HealthWarning> checkBackup(ClusterStatus.Backup backup) {
        if (backup.lagSeconds() <= MAX_BACKUP_LAG_SECONDS) return Optional.empty();
        return nonCriticalWarning(
                "The backup is " + backup.lagSeconds() + " seconds behind.",
                "Check that the backup store is reachable and has space; the log of the leader names the error. Until it recovers, take snapshots:",
                "etcdctl snapshot save snapshot.db");
    }

    /**
     * Offers to remove a member only if there is a leader, because removal needs a quorum.
     *
     * @param manual whether the operator adds, promotes and removes members
     */
    private static Optional<HealthWarning> checkMember(
            ClusterStatus.Peer member, boolean hasLeader, boolean manual) {
        String name = "Member " + (member.name().isEmpty() ? member.id() : member.name());
        String removeCommand = "etcdctl member remove " + member.id();
        if (member.name().isEmpty()) {
            if (!manual) return Optional.empty();
            var removal =
                    new LastResort(
                            "If it was added by mistake",
                            "Remove it from the cluster:",
                            removeCommand);
            return Optional.of(
                    new HealthWarning(
                            false,
                            name + " was added but has not started.",
                            "Start it with --initial-cluster-state=existing and the peer URL that is listed by:",
                            "etcdctl member list -w table",
                            Optional.of(removal).filter(_ -> hasLeader)));
        }
        if (!member.reachable()) {
            var removal =
                    new LastResort(
                            "If its host or data is permanently lost",
                            "Remove it, and then add a new member%s. A removed member cannot rejoin with its data."
                                    .formatted(member.learner() ? " with --learner" : ""),
                            removeCommand);
            return Optional.of(
                    new HealthWarning(
                            false,
                            name + " is unreachable.",
                            "If it has stopped, check its log and restart it with its data directory; it catches up automatically. If it is running, check the network to its peer URL. Then verify:",
                            "etcdctl endpoint health --cluster",
                            Optional.of(removal).filter(_ -> hasLeader && manual)));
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
        if (!member.learner() || progress.replica() || !manual) return Optional.empty();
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
