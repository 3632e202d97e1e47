package io.quorate.engine.node.automation;

import static java.util.stream.Collectors.joining;

import io.quorate.spi.discovery.InitialCluster;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The initial members and data of a new cluster. Immutable.
 *
 * @param founders in the order of the desired peer URLs, with distinct names
 * @param restorePoint the initial data; empty for an empty cluster
 */
public record Formation(List<PendingMember> founders, Optional<RestorePoint> restorePoint) {
    public Formation {
        founders = List.copyOf(founders);
    }

    /** Returns the initial cluster. Its token, and therefore all IDs, derive from the nonces. */
    public static InitialCluster initialCluster(List<PendingMember> founders) {
        SortedMap<String, List<String>> peerUrls = new TreeMap<>();
        founders.forEach(founder -> peerUrls.put(founder.name(), List.of(founder.peerUrl())));
        return new InitialCluster(
                peerUrls,
                founders.stream()
                        .map(founder -> Long.toHexString(founder.nonce()))
                        .collect(joining("-")));
    }

    List<String> peerUrls() {
        return founders.stream().map(PendingMember::peerUrl).toList();
    }

    /** Returns the ID of the restore, or 0 for an empty cluster. */
    long restoreId() {
        return restorePoint.map(RestorePoint::restoreId).orElse(0L);
    }

    /**
     * A state in a backup, exact enough for every founder to restore the same data.
     *
     * @param restoreId the ID of the operator's request
     * @param history the ID of the backup history
     * @param index the last log index to restore
     */
    public record RestorePoint(long restoreId, String history, long index) {}
}
