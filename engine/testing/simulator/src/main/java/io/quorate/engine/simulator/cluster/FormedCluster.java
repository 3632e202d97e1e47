package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.state.model.Member;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What is known about one of the clusters that automatic membership has formed during a run. */
final class FormedCluster {
    private final InvariantChecker raftChecker = new InvariantChecker();
    private final List<String> acknowledgedKeys = new ArrayList<>();
    private final Set<Long> rolledBackIds = new HashSet<>();
    private final Origin.Founded origin;
    private final long id;
    private List<Member> members;
    private long appliedIndex;

    FormedCluster(Origin.Founded origin) {
        ExistingCluster initial = ManagedMachine.clusterOf(origin);
        this.origin = origin;
        this.id = initial.clusterId();
        this.members = initial.members();
        // The first entries add the founders one by one.
        this.appliedIndex = members.size();
    }

    long id() {
        return id;
    }

    Formation formation() {
        return origin.formation();
    }

    long restoreId() {
        return origin.restoreId();
    }

    InvariantChecker raftChecker() {
        return raftChecker;
    }

    /** Returns the keys whose writes have been acknowledged. The list is modifiable. */
    List<String> acknowledgedKeys() {
        return acknowledgedKeys;
    }

    /** Returns the members that have got an earlier state back. The set is modifiable. */
    Set<Long> rolledBackIds() {
        return rolledBackIds;
    }

    /** Returns the latest membership that any member has applied. */
    List<Member> members() {
        return members;
    }

    boolean lists(long memberId) {
        return members.stream().anyMatch(member -> member.id() == memberId);
    }

    /** Takes over a member's membership if it is newer, and returns the voters that it lacks. */
    List<Member> observe(Node node) {
        if (node.cluster().appliedIndex() <= appliedIndex) return List.of();
        List<Member> previous = members;
        appliedIndex = node.cluster().appliedIndex();
        members = node.cluster().membership().members();
        return previous.stream().filter(old -> !old.learner() && !lists(old.id())).toList();
    }

    @Override
    public String toString() {
        return "cluster %x (restore %d)".formatted(id, restoreId());
    }
}
