package io.quorate.engine.service.console.status;

import java.util.List;
import java.util.Optional;

/**
 * The state of the cluster as seen by this member. IDs are hexadecimal.
 *
 * @param compacted the compact revision; -1 if there has been no compaction
 * @param alarms the types of the active alarms
 */
public record ClusterStatus(
        String id,
        long term,
        long revision,
        long compacted,
        Disk disk,
        List<String> alarms,
        List<Peer> members) {
    /**
     * The disk usage of this member, in bytes.
     *
     * @param quota negative if there is no quota
     * @param free the free space on the file system of the data directory
     */
    public record Disk(long bytes, long inUse, long quota, long free) {}

    /**
     * A cluster member.
     *
     * @param name empty until the member has started
     * @param reachable whether the member is reachable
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
            Optional<Progress> progress) {}

    /**
     * The replication progress of a member.
     *
     * @param lag the number of committed entries that it has not applied
     * @param clockMillis a lower bound on how far its clock is ahead of this member's; negative if
     *     it is behind
     */
    public record Progress(long term, long lag, long bytes, long clockMillis) {}
}
