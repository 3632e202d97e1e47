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
    private final Optional<LogIdentity> logIdentity;
    private final Supplier<Optional<ExistingCluster>> clusterProbe;

    /**
     * Creates the checks for one start.
     *
     * @param logIdentity the identity that an interrupted first start has left in the log, if any
     * @param clusterProbe requests the member list from the configured peers; empty if none
     *     responds
     */
    public FirstStartValidator(
            Optional<LogIdentity> logIdentity, Supplier<Optional<ExistingCluster>> clusterProbe) {
        this.logIdentity = logIdentity;
        this.clusterProbe = clusterProbe;
    }

    /**
     * Returns whether this is the member's first start: the storage holds nothing except, possibly,
     * the member's identity.
     *
     * @param applied the position of the state store
     */
    public static boolean isFirstStart(RaftLog log, LogPosition applied) {
        return log.lastIndex() == 0
                && log.hardState().equals(HardState.EMPTY)
                && applied.index() == 0;
    }

    /**
     * Verifies that an initial member has not run before with another data directory.
     *
     * @throws IllegalArgumentException if the cluster already lists client URLs for the member
     */
    public void requireNotBootstrapped(long memberId) {
        // Skip the check after an interrupted first start: on a full disk, a member publishes its
        // client URLs before its first log record is durable.
        if (logIdentity.isPresent()) return;
        clusterProbe.get().stream()
                .flatMap(cluster -> cluster.members().stream())
                .filter(member -> member.id() == memberId)
                .forEach(FirstStartValidator::requireNeverStarted);
    }

    /** Rejects a member that has published its client URLs. The message begins like etcd's. */
    private static void requireNeverStarted(Member self) {
        if (self.clientUrls().isEmpty()) return;
        String advice =
                IdentityGate.replacementAdvice(
                        self.id(), self.name(), self.peerUrls(), self.learner());
        throw new IllegalArgumentException(
                "member %x has already been bootstrapped; %s".formatted(self.id(), advice));
    }

    /**
     * Returns the running cluster that this member was added to.
     *
     * @param ownUrls the peer URLs of this member
     * @param configuredPeerUrls the peer URLs of each member of the initial cluster
     * @param sameUrls tests whether two lists of URLs denote the same addresses
     * @throws IllegalArgumentException if no identity is stored, and no peer responds, the members
     *     differ from the configured ones, or this member has run before; the messages are etcd's
     */
    public ExistingCluster clusterToJoin(
            List<String> ownUrls,
            Collection<List<String>> configuredPeerUrls,
            BiPredicate<List<String>, List<String>> sameUrls) {
        Optional<ExistingCluster> probedCluster = clusterProbe.get();
        if (logIdentity.isPresent()) {
            return resume(logIdentity.get(), ownUrls, probedCluster, sameUrls);
        }
        ExistingCluster existingCluster =
                probedCluster.orElseThrow(() ->
                        new IllegalArgumentException(
                                "cannot fetch cluster info from peer urls: could not retrieve"
                                        + " cluster information from the given URLs"));
        List<List<String>> unmatchedPeerUrls = new ArrayList<>(configuredPeerUrls);
        if (unmatchedPeerUrls.size() != existingCluster.members().size()) {
            throw peerUrlMismatchError(existingCluster, "member count is unequal");
        }
        for (Member member : existingCluster.members()) {
            if (!unmatchedPeerUrls.removeIf(urls -> sameUrls.test(urls, member.peerUrls()))) {
                throw peerUrlMismatchError(
                        existingCluster,
                        "PeerURLs: no match found for existing member (%x, %s)"
                                .formatted(member.id(), member.peerUrls()));
            }
        }
        existingCluster.members().stream()
                .filter(member -> sameUrls.test(ownUrls, member.peerUrls()))
                .forEach(FirstStartValidator::requireNeverStarted);
        return existingCluster;
    }

    /**
     * Continues an interrupted join under the stored identity. The response may be stale or
     * missing; it only supplies peers to dial, and the leader dials this member anyway.
     */
    private static ExistingCluster resume(
            LogIdentity identity,
            List<String> ownUrls,
            Optional<ExistingCluster> probedCluster,
            BiPredicate<List<String>, List<String>> sameUrls) {
        List<Member> members = new ArrayList<>();
        probedCluster.ifPresent(cluster -> members.addAll(cluster.members()));
        boolean learner =
                members.stream()
                        .anyMatch(member -> member.id() == identity.memberId() && member.learner());
        members.removeIf(member ->
                member.id() == identity.memberId() || sameUrls.test(ownUrls, member.peerUrls()));
        members.add(new Member(identity.memberId(), "", ownUrls, List.of(), learner));
        // The bootstrap rejects a cluster ID that differs from the stored one.
        return new ExistingCluster(
                probedCluster.map(ExistingCluster::clusterId).orElse(identity.clusterId()),
                members);
    }

    private static IllegalArgumentException peerUrlMismatchError(
            ExistingCluster existingCluster, String reason) {
        List<String> members = new ArrayList<>();
        for (Member member : existingCluster.members()) {
            members.add(
                    "{ClusterID:%x Name:%s PeerURLs:%s}"
                            .formatted(
                                    existingCluster.clusterId(), member.name(), member.peerUrls()));
        }
        return new IllegalArgumentException(
                "error validating peerURLs " + String.join(" ", members) + ": " + reason);
    }
}
