package io.quorate.engine.service.console.status;

import java.util.List;
import java.util.Optional;

/**
 * The cluster as this member finds it. Ids are in hex.
 *
 * @param compacted the last compacted revision; -1 for none
 * @param alarms their types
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
     * The space of this member, in bytes.
     *
     * @param quota negative for none
     * @param free on the file system of the data directory
     */
    public record Disk(long bytes, long inUse, long quota, long free) {}

    /**
     * @param name empty until it has started
     * @param progress empty when it does not answer, or is an etcd
     */
    public record Peer(
            String id,
            String name,
            List<String> peerUrls,
            List<String> clientUrls,
            boolean self,
            boolean leader,
            boolean learner,
            boolean answers,
            Optional<Progress> progress) {}

    /**
     * @param lag committed entries that it has not applied
     * @param clockMillis by which its clock is ahead of this member's at least; negative for behind
     */
    public record Progress(long term, long lag, long bytes, long clockMillis) {}
}
