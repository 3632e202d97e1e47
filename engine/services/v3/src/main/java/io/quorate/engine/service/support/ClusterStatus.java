package io.quorate.engine.service.support;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of the cluster as seen by this member. IDs are hexadecimal.
 *
 * @param compacted the compact revision; -1 if there has been no compaction
 * @param backup empty if this member has no {@code --backup-url}
 * @param automation empty if this member does not use automatic membership
 * @param witness empty if this member has no {@code --witness-url}
 */
public record ClusterStatus(
        String id,
        long term,
        long revision,
        long compacted,
        Disk disk,
        Memory memory,
        Optional<Backup> backup,
        Optional<Automation> automation,
        Optional<Witness> witness,
        List<ActiveAlarm> alarms,
        List<Peer> members) {
    /**
     * An active alarm.
     *
     * @param member the ID of the member that raised it
     */
    public record ActiveAlarm(String type, String member) {}

    /**
     * The disk usage of this member, in bytes.
     *
     * @param quota negative if there is no quota
     * @param free the free space on the file system of the data directory
     */
    public record Disk(long bytes, long inUse, long quota, long free) {}

    /**
     * The memory usage of this member.
     *
     * @param shares the shares of the memory budget, by name
     */
    public record Memory(Usage heap, Map<String, Usage> shares) {}

    /** The usage of a limited amount of memory, in bytes. */
    public record Usage(long used, long capacity) {}

    /**
     * The state of the continuous backup, as far as this member knows it.
     *
     * @param lagSeconds the age of the oldest write that is not known to be in the backup
     * @param revision the last revision in the backup
     * @param snapshotSeconds the Unix time of the last snapshot; 0 if there is none
     * @param uploading whether this member is the one that uploads
     * @param failures the number of failed attempts since this member started
     * @param gaps the number of gaps in the backed-up log since this member started
     */
    public record Backup(
            long lagSeconds,
            long revision,
            long snapshotSeconds,
            boolean uploading,
            long failures,
            long gaps) {}

    /**
     * The state of automatic membership on this member.
     *
     * @param activity what it is doing or waiting for, as in {@code quorate_membership_activity}
     * @param desiredSize the desired number of voting members; 0 if it cannot be read
     */
    public record Automation(String activity, long desiredSize) {}

    /**
     * The state of the witness, as far as this member knows it.
     *
     * @param state as in {@code quorate_witness_state}
     * @param description the cause of the state and, if it needs one, the operator's next step
     * @param error why the last call to the store failed; empty if it succeeded
     */
    public record Witness(String state, String description, String error) {}

    /**
     * A cluster member.
     *
     * @param name empty until the member has started
     * @param reachable whether the member is reachable
     * @param version the product and its version; empty if unknown
     * @param backend the storage backend; empty if unknown
     * @param progress empty if the member is unreachable or runs upstream etcd
     */
    public record Peer(
            String id,
            String name,
            List<String> peerUrls,
            List<String> clientUrls,
            boolean self,
            boolean leader,
            boolean learner,
            boolean reachable,
            String version,
            String backend,
            Optional<Progress> progress) {}

    /**
     * The replication progress of a member.
     *
     * @param lag the number of committed entries that it has not applied
     * @param clockMillis a lower bound on how far its clock is ahead of this member's; negative if
     *     it is behind
     * @param replica whether it is a read replica
     * @param priority the leader priority that it advertises
     */
    public record Progress(
            long term, long lag, long bytes, long clockMillis, boolean replica, int priority) {}
}
