package io.quorate.engine.state;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.Optional;

/** Reads the members of the cluster and its version. Thread-safe. */
public final class MembershipReader {
    private final AppliedState state;

    MembershipReader(AppliedState state) {
        this.state = state;
    }

    /** Returns the members, ordered by unsigned ID. */
    public List<Member> members() {
        return state.components.membership().members();
    }

    /**
     * Returns the members as they would be after the given membership changes, ordered by ID.
     * Changes that would be rejected are ignored, and the state is not modified. Apply thread only.
     */
    public List<Member> membersAfter(List<Command> changes) {
        return state.components.membership().membersAfter(changes, maxLearners());
    }

    /** Returns whether a member with this ID has been removed. */
    public boolean isRemoved(long id) {
        return state.components.membership().isRemoved(id);
    }

    /** Returns how many members have been removed. It never decreases. */
    public int removedCount() {
        return state.components.membership().removedIds().size();
    }

    /** Returns the cluster version, such as {@code 3.7.0}, or empty if it has not been set yet. */
    public Optional<String> clusterVersion() {
        return state.components.membership().clusterVersion();
    }

    /** Returns the group of etcd releases that the {@link #clusterVersion} belongs to. */
    public EtcdReleaseLine etcdReleaseLine() {
        return EtcdReleaseLine.of(clusterVersion().orElse(""));
    }

    /** Returns the downgrade state. */
    public DowngradeInfo downgrade() {
        return state.components.downgrade().info();
    }

    /**
     * Returns the learner limit to enforce at apply time. In native mode the proposer enforces it,
     * so that no local setting affects the outcome of an entry.
     */
    int maxLearners() {
        if (!state.protocol.isEtcdCompatible()) return Integer.MAX_VALUE;
        return etcdReleaseLine() == EtcdReleaseLine.V3_5
                ? 1
                : state.protocol.etcdSettings().maxLearners();
    }
}
