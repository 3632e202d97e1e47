package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.automation.Volume;
import io.quorate.engine.node.automation.Volume.JoinState;
import io.quorate.engine.node.automation.Volume.Obsolescence;
import io.quorate.engine.simulator.cluster.SimulatedVolume.Image;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.spi.discovery.DesiredMembership;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks the guarantees of automatic membership. It sees all volumes, and knows which of them a
 * fault or the operator has destroyed: nothing else excuses a removal or a lost quorum.
 */
final class AutomationChecker {
    private final Deployment deployment;
    private final SimulatedCluster cluster;

    /** By ID, in the order of their formation. */
    private final Map<Long, FormedCluster> clusters = new LinkedHashMap<>();

    private final Map<Long, ManagedMachine> startedById = new HashMap<>();
    private final Set<Long> createdIds = new HashSet<>();
    private final Set<Long> lostIds = new HashSet<>();
    private final Set<Long> lostNonces = new HashSet<>();

    /** The members that may be removed although they have not lost their data. */
    private final Set<Long> removableIds = new HashSet<>();

    AutomationChecker(Deployment deployment, SimulatedCluster cluster) {
        this.deployment = deployment;
        this.cluster = cluster;
    }

    private void require(boolean condition, String format, Object... arguments) {
        if (condition) return;
        throw cluster.recordViolation(new InvariantViolationError(format.formatted(arguments)));
    }

    // ---- volumes

    /** Creates the data of a member, and checks its cluster if that is new. */
    ManagedMachine createMember(ManagedHost host, Origin origin) {
        long clusterId = ManagedMachine.clusterOf(origin).clusterId();
        if (origin instanceof Origin.Founded founded) {
            FormedCluster known = clusters.get(clusterId);
            if (known == null
                    || !known.formation()
                            .restorePoint()
                            .equals(founded.formation().restorePoint())) {
                checkNewCluster(host, origin.restoreId());
                clusters.put(clusterId, new FormedCluster(founded));
            }
        }
        FormedCluster formed = requireNonNull(clusters.get(clusterId));
        var member = new ManagedMachine(cluster, host, origin, formed);
        createdIds.add(member.id());
        if (host.volume().isCopy()) {
            formed.rolledBackIds().add(member.id());
            // It cannot know whether it has been this founder before.
            if (origin instanceof Origin.Founded) onDataLost(member);
        }
        return member;
    }

    private void checkNewCluster(ManagedHost founder, long restoreId) {
        allData()
                .forEach(data ->
                        require(
                                data.origin().restoreId() < restoreId,
                                "two clusters: %s founds one with restore %d, but %s has data of %s",
                                founder,
                                restoreId,
                                data,
                                data.formedCluster()));
        SimulatedBackup backup = deployment.backup();
        require(
                restoreId > 0 || !backup.holdsHistory(),
                "empty cluster: %s founds one beside a backup",
                founder);
        require(
                restoreId == 0 || restoreId > backup.lastRestoreId(),
                "repeated restore: %s carries out restore %d again",
                founder,
                restoreId);
    }

    private Stream<ManagedMachine> allData() {
        return deployment.hosts().stream().flatMap(host -> host.volume().data().stream());
    }

    void onStart(ManagedMachine member) {
        require(
                startedById.computeIfAbsent(member.id(), _ -> member) == member
                        || member.isRolledBack(),
                "reused ID: %s starts member %x on a second data directory",
                member,
                member.id());
    }

    void onSetAside(ManagedMachine data, Obsolescence reason) {
        // Only the last removed member's data is kept.
        require(
                reason != Obsolescence.REMOVED
                        || !(data.corrupt || data.formedCluster().lists(data.id())),
                "deleted data: %s is corrupt or still a member, but is treated as removed",
                data);
        if (data.origin().restoreId() < deployment.highestRestoreId()) onDataLost(data);
    }

    void onDataLost(ManagedMachine data) {
        lostIds.add(data.id());
    }

    /**
     * Tests whether a rollback leaves the cluster a quorum of other voters. Otherwise the data
     * itself may be lost, as with a sole voter.
     */
    boolean mayRollBack(ManagedHost host, Image image) {
        List<ManagedMachine> others = allData().filter(data -> data.host() != host).toList();
        return host.volume().data().filter(this::isSpare).isPresent()
                && image.data().stream()
                        .allMatch(old -> others.stream().noneMatch(data -> data.id() == old.id()))
                && image.data().stream()
                        .allMatch(old ->
                                old.formedCluster()
                                                == host.volume()
                                                        .data()
                                                        .orElseThrow()
                                                        .formedCluster()
                                        || old.origin().restoreId() < host.volume().restoreId());
    }

    void onRollBack(Image image) {
        image.data().ifPresent(data -> data.formedCluster().rolledBackIds().add(data.id()));
    }

    /** Tests whether two hosts may exchange their volumes. */
    boolean maySwap(List<ManagedHost> pair) {
        return pair.stream().allMatch(AutomationChecker::mayMove)
                && pair.stream()
                        .flatMap(host -> host.volume().data().stream())
                        .noneMatch(data -> rollsBackWholeCluster(data, pair));
    }

    /**
     * Detects a documented limit: the data is a cluster by itself, and the desired hosts that keep
     * their volumes have no quorum of the restored cluster that has replaced it.
     */
    private boolean rollsBackWholeCluster(ManagedMachine old, List<ManagedHost> pair) {
        FormedCluster ended = old.formedCluster();
        if (ended.members().stream().filter(member -> !member.learner()).count() > 1) return false;
        List<Long> remainingIds =
                deployment.hosts().subList(0, deployment.desired().size()).stream()
                        .filter(host -> !pair.contains(host))
                        .flatMap(host -> host.volume().data().stream())
                        .map(ManagedMachine::id)
                        .toList();
        return allData()
                .map(ManagedMachine::formedCluster)
                .max(Comparator.comparingLong(FormedCluster::restoreId))
                .filter(latest -> latest.restoreId() > ended.restoreId())
                .filter(latest -> !hasQuorum(latest, member -> remainingIds.contains(member.id())))
                .isPresent();
    }

    /** A join state is bound to its address, so only members and hosts without a proposal move. */
    private static boolean mayMove(ManagedHost host) {
        return host.volume()
                .joinState()
                .filter(joinState -> !joinState.proposedUrls().isEmpty())
                .isEmpty();
    }

    /** A moved member may be removed if its old address responds before its new one. */
    void onMove(ManagedHost host) {
        host.volume().data().ifPresent(data -> removableIds.add(data.id()));
    }

    void onJoinStateLost(JoinState joinState) {
        lostNonces.add(joinState.nonce());
    }

    /** A restore may outdate a founder's join state, and then be withdrawn. */
    void onJoinStateReplaced(JoinState old, JoinState next) {
        if (old.nonce() != next.nonce() && deployment.highestRestoreId() > 0) onJoinStateLost(old);
    }

    /** Tests whether a member has lost its data, or a founder its join state before it had data. */
    private boolean isLost(FormedCluster formed, Member member) {
        if (createdIds.contains(member.id())) return lostIds.contains(member.id());
        return formed.formation().founders().stream()
                .filter(founder -> member.peerUrls().contains(founder.peerUrl()))
                .anyMatch(founder -> lostNonces.contains(founder.nonce()));
    }

    // ---- membership

    /**
     * Tests whether a pending member's round is beyond a documented limit: the size has been
     * lowered, all desired hosts are empty, and a silent surplus host has or may get data.
     */
    boolean overlooksSurplusHost(DesiredMembership desired, Map<String, PeerStatus> statuses) {
        Predicate<String> consents =
                url ->
                        statuses.get(url) instanceof Waiting waiting
                                && waiting.empty()
                                && waiting.restoreId() == desired.restoreId();
        if (!desired.desiredUrls().stream().allMatch(consents)
                || statuses.values().stream().anyMatch(Running.class::isInstance)) {
            return false;
        }
        return deployment.hosts().stream()
                .filter(host -> !statuses.containsKey(host.peerUrl()))
                .anyMatch(host -> mayHoldCluster(host.volume(), desired.restoreId()));
    }

    private static boolean mayHoldCluster(Volume volume, long restoreId) {
        return volume.origin().filter(origin -> origin.restoreId() >= restoreId).isPresent()
                || volume.joinState()
                        .filter(joinState -> !joinState.proposedUrls().isEmpty())
                        .isPresent();
    }

    /** Notes the members whose removal a running member may rightly propose. */
    void onStep(ManagedMachine observer, DesiredMembership desired) {
        for (Member member : observer.formedCluster().members()) {
            // A member that has joined cannot tell a late founder from a replacement.
            boolean unknownFounder =
                    observer.origin() instanceof Origin.Joined
                            && !member.learner()
                            && !startedById.containsKey(member.id());
            if (unknownFounder || !desired.desiredUrls().containsAll(member.peerUrls())) {
                removableIds.add(member.id());
            }
        }
    }

    /** Checks the removals that have been applied. */
    void afterEvent() {
        for (Machine machine : cluster.machines()) {
            FormedCluster formed = ((ManagedMachine) machine).formedCluster();
            for (Member voter : formed.observe(machine.incarnation().node())) {
                require(
                        isLost(formed, voter)
                                || removableIds.contains(voter.id())
                                || hasRival(formed),
                        "needless removal: voter %x at %s is desired and has its data",
                        voter.id(),
                        voter.peerUrls());
            }
        }
    }

    /** Tests whether a restore has competed with a cluster, which a withdrawal allows. */
    private boolean hasRival(FormedCluster formed) {
        return clusters.values().stream().anyMatch(other -> other.restoreId() > formed.restoreId());
    }

    /** Tests whether a member still runs in a cluster that the desired restore has replaced. */
    boolean isReplacedClusterRunning() {
        long restoreId = deployment.desired().restoreId();
        return allData().anyMatch(data -> data.origin().restoreId() >= restoreId)
                && allData().anyMatch(data -> data.isUp() && data.origin().restoreId() < restoreId);
    }

    /** Tests whether a cluster keeps its quorum without this data. */
    boolean isSpare(ManagedMachine data) {
        return hasQuorum(data.formedCluster(), member -> member.id() != data.id());
    }

    /**
     * Tests whether most voters are available and have their data. That must also hold for the
     * memberships of those that lag, which need a leader to learn of a newer one.
     */
    private boolean hasQuorum(FormedCluster formed, Predicate<Member> available) {
        Stream<List<Member>> lagging =
                allData()
                        .filter(data -> data.isUp() && formed.lists(data.id()))
                        .map(data -> data.incarnation().node().cluster().membership().members())
                        .filter(members -> !members.isEmpty());
        return Stream.concat(Stream.of(formed.members()), lagging)
                .allMatch(members -> {
                    List<Member> voters =
                            members.stream().filter(member -> !member.learner()).toList();
                    // A documented limit: a removed member stops before its removal is durable
                    // everywhere.
                    Stream<Member> counted =
                            voters.stream().filter(voter -> formed.lists(voter.id()));
                    return counted.filter(available).filter(voter -> !isLost(formed, voter)).count()
                            > voters.size() / 2;
                });
    }

    /**
     * Like {@link #hasQuorum}, without the copies that wait for a voter that is down or lost. An
     * operator cannot tell whether they lack writes.
     */
    private boolean hasQuorumWithoutWaitingCopies(FormedCluster formed, Predicate<Member> up) {
        boolean voterAbsent =
                formed.members().stream()
                        .filter(member -> !member.learner())
                        .anyMatch(voter -> !up.test(voter) || isLost(formed, voter));
        List<Long> waitingIds =
                allData()
                        .filter(data ->
                                data.host().progress().description().contains("membership/anchor"))
                        .map(ManagedMachine::id)
                        .toList();
        return hasQuorum(
                formed, up.and(member -> !voterAbsent || !waitingIds.contains(member.id())));
    }

    /** Tests whether the hosts that are up cannot be expected to converge by themselves. */
    boolean needsOperator() {
        long restoreId = deployment.desired().restoreId();
        SimulatedBackup backup = deployment.backup();
        List<FormedCluster> current =
                allData()
                        .map(ManagedMachine::formedCluster)
                        .filter(formed -> formed.restoreId() >= restoreId)
                        .distinct()
                        .toList();
        if (current.isEmpty()) {
            boolean silentFounder =
                    deployment.hosts().stream()
                            .anyMatch(host ->
                                    !host.isUp() && mayHoldCluster(host.volume(), restoreId));
            return silentFounder
                    || (restoreId == 0
                            ? backup.holdsHistory()
                            : !backup.holdsHistory() || restoreId <= backup.lastRestoreId());
        }
        // The only founder with data has moved to a surplus host, and asks for the operator.
        if (cluster.machines().isEmpty()
                && allData()
                        .map(ManagedMachine::host)
                        .anyMatch(host -> host.progress().activity() == Activity.NOT_DESIRED)) {
            return true;
        }
        Predicate<Member> up =
                member ->
                        allData()
                                .filter(data -> data.id() == member.id())
                                .map(ManagedMachine::host)
                                .findAny()
                                .map(host ->
                                        host.isUp()
                                                && (host.ordinal() < deployment.desired().size()
                                                        || member.peerUrls()
                                                                .contains(host.peerUrl())))
                                .orElseGet(() ->
                                        deployment.hosts().stream()
                                                .anyMatch(host ->
                                                        host.isUp()
                                                                && member.peerUrls()
                                                                        .contains(host.peerUrl())));
        // Late founders need a running member to learn of their cluster.
        return deployment.hosts().stream()
                .filter(ManagedHost::isUp)
                .flatMap(host -> host.volume().data().stream())
                .filter(data -> !data.corrupt && current.contains(data.formedCluster()))
                .noneMatch(data -> hasQuorumWithoutWaitingCopies(data.formedCluster(), up));
    }

    /**
     * Detects a documented limit: a restore was withdrawn after a host had founded its cluster, and
     * the old cluster runs on too few of the desired hosts for that one to yield.
     */
    boolean isSplitByWithdrawal() {
        DesiredMembership desired = deployment.desired();
        List<Long> restoreIds =
                deployment.hosts().subList(0, desired.size()).stream()
                        .flatMap(host -> host.member().stream())
                        .map(member -> member.origin().restoreId())
                        .toList();
        return cluster.machines().stream()
                .map(machine -> ((ManagedMachine) machine).origin().restoreId())
                .filter(old -> old >= desired.restoreId())
                .filter(old -> restoreIds.stream().anyMatch(other -> other > old))
                .anyMatch(old -> Collections.frequency(restoreIds, old) <= desired.size() / 2);
    }

    // ---- writes

    void onAcknowledged(FormedCluster formed, String key) {
        formed.acknowledgedKeys().add(key);
        allData()
                .map(ManagedMachine::formedCluster)
                .filter(other -> other != formed && other.restoreId() == formed.restoreId())
                .forEach(other ->
                        require(
                                other.acknowledgedKeys().isEmpty(),
                                "two clusters: both %s and %s acknowledge writes",
                                formed,
                                other));
    }

    /** Checks that the final members have all writes, except those that were given up. */
    void checkWrites(List<ManagedHost> hosts) {
        FormedCluster last = hosts.getFirst().member().orElseThrow().formedCluster();
        for (FormedCluster formed : clusters.values()) {
            require(
                    formed == last
                            || formed.restoreId() < last.restoreId()
                            || formed.acknowledgedKeys().isEmpty()
                            || !hasQuorum(formed, _ -> true),
                    "lost write: %s has given way to %s",
                    formed,
                    last);
        }
        for (ManagedHost host : hosts) {
            Node node = host.member().orElseThrow().incarnation().node();
            for (String key : last.acknowledgedKeys()) {
                RangeQuery query = RangeQuery.single(RegisterWorkload.bytes(key));
                require(
                        !node.state().kv().range(query).kvs().isEmpty(),
                        "lost write: %s lacks %s",
                        host,
                        key);
            }
        }
    }
}
