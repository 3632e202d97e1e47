package io.quorate.engine.node.membership;

import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/**
 * Checks the configuration of a member that has no data yet against the running cluster. The server
 * and the simulator share these checks.
 *
 * <p>A first start writes the member's identity and then its first log record. A crash can come
 * between the two. The next start is then a first start again, but it has passed these checks
 * already and must not fail them because the cluster has changed since. This is safe: a member
 * neither votes nor acknowledges an entry before its first log record is durable.
 */
public final class FirstStartValidator {
    private final Optional<LogIdentity> stored;
    private final Supplier<Optional<ExistingCluster>> probe;

    /**
     * Creates the checks for one start.
     *
     * @param stored the identity that an interrupted first start has left in the log, if any
     * @param probe requests the member list from the configured peers; empty if none responds
     */
    public FirstStartValidator(
            Optional<LogIdentity> stored, Supplier<Optional<ExistingCluster>> probe) {
        this.stored = stored;
        this.probe = probe;
    }

    /**
     * Tests whether the storage holds nothing except, possibly, the member's identity.
     *
     * @param state the position of the state store
     */
    public static boolean isPending(RaftLog log, LogPosition state) {
        return log.lastIndex() == 0
                && log.hardState().equals(HardState.EMPTY)
                && state.index() == 0;
    }

    /**
     * Verifies that an initial member has not run before with another data directory.
     *
     * @throws IllegalArgumentException if the cluster already lists client URLs for the member
     */
    public void requireNotBootstrapped(long memberId) {
        // On a full disk a member publishes its client URLs before its first log record is durable.
        if (stored.isPresent()) return;
        boolean published =
                probe.get().stream()
                        .flatMap(cluster -> cluster.members().stream())
                        .anyMatch(member ->
                                member.id() == memberId && !member.clientUrls().isEmpty());
        if (published) {
            throw new IllegalArgumentException(
                    "member " + Long.toHexString(memberId) + " has already been bootstrapped");
        }
    }

    /**
     * Returns the running cluster that this member was added to.
     *
     * @param ownUrls the peer URLs of this member
     * @param configured the peer URLs of each member of the initial cluster
     * @param sameUrls tests whether two lists of URLs denote the same addresses
     * @throws IllegalArgumentException if no identity is stored, and no peer responds or the
     *     members differ from the configured ones; the messages are etcd's
     */
    public ExistingCluster clusterToJoin(
            List<String> ownUrls,
            Collection<List<String>> configured,
            BiPredicate<List<String>, List<String>> sameUrls) {
        Optional<ExistingCluster> found = probe.get();
        if (stored.isPresent()) return resume(stored.get(), ownUrls, found, sameUrls);
        ExistingCluster running =
                found.orElseThrow(() ->
                        new IllegalArgumentException(
                                "cannot fetch cluster info from peer urls: could not retrieve"
                                        + " cluster information from the given URLs"));
        List<List<String>> unmatched = new ArrayList<>(configured);
        if (unmatched.size() != running.members().size()) {
            throw mismatch(running, "member count is unequal");
        }
        for (Member member : running.members()) {
            if (!unmatched.removeIf(urls -> sameUrls.test(urls, member.peerUrls()))) {
                throw mismatch(
                        running,
                        "PeerURLs: no match found for existing member (%x, %s)"
                                .formatted(member.id(), member.peerUrls()));
            }
        }
        return running;
    }

    /**
     * Continues an interrupted join under the stored identity. The response may be stale or
     * missing; it only supplies peers to dial, and the leader dials this member anyway.
     */
    private static ExistingCluster resume(
            LogIdentity identity,
            List<String> ownUrls,
            Optional<ExistingCluster> found,
            BiPredicate<List<String>, List<String>> sameUrls) {
        List<Member> members = new ArrayList<>();
        found.ifPresent(cluster -> members.addAll(cluster.members()));
        members.removeIf(member ->
                member.id() == identity.memberId() || sameUrls.test(ownUrls, member.peerUrls()));
        members.add(new Member(identity.memberId(), "", ownUrls, List.of(), false));
        // The bootstrap rejects a cluster ID that differs from the stored one.
        return new ExistingCluster(
                found.map(ExistingCluster::clusterId).orElse(identity.clusterId()), members);
    }

    private static IllegalArgumentException mismatch(ExistingCluster running, String reason) {
        List<String> members = new ArrayList<>();
        for (Member member : running.members()) {
            members.add(
                    "{ClusterID:%x Name:%s PeerURLs:%s}"
                            .formatted(running.clusterId(), member.name(), member.peerUrls()));
        }
        return new IllegalArgumentException(
                "error validating peerURLs " + String.join(" ", members) + ": " + reason);
    }
}
