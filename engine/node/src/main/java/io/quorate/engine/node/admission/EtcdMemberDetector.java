package io.quorate.engine.node.admission;

import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.Member;

import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Finds the members that run etcd, by asking each peer while the cluster is at protocol version 0.
 * That version alone is no proof: a cluster without etcd has it too while it starts, and while a
 * member uses {@code rafthttp}. A peer that does not respond keeps its last result. Thread-safe.
 */
public final class EtcdMemberDetector {
    static final int PROBE_INTERVAL_TICKS = 20;

    private final long memberId;
    private final StateReader state;
    private final Function<Member, CompletableFuture<Boolean>> runsEtcd;
    private final Set<Long> etcdIds = ConcurrentHashMap.newKeySet();
    private final Set<Long> probedIds = ConcurrentHashMap.newKeySet();

    // Accessed only by the ticker.
    private long ticks;

    /**
     * Creates a detector.
     *
     * @param runsEtcd asks a peer whether it runs etcd, without blocking
     */
    public EtcdMemberDetector(
            long memberId,
            StateReader state,
            Function<Member, CompletableFuture<Boolean>> runsEtcd) {
        this.memberId = memberId;
        this.state = state;
        this.runsEtcd = runsEtcd;
    }

    /** Returns the ID of a current member that is known to run etcd. Does not block. */
    OptionalLong findEtcdMember() {
        if (etcdIds.isEmpty() || !state.protocol().isEtcdCompatible()) return OptionalLong.empty();
        return state.membership().members().stream()
                .mapToLong(Member::id)
                .filter(etcdIds::contains)
                .findFirst();
    }

    /** Called at each Raft tick. */
    void tick() {
        if (!state.protocol().isEtcdCompatible()) {
            etcdIds.clear();
        } else if (ticks++ % PROBE_INTERVAL_TICKS == 0) {
            for (Member peer : state.membership().members()) {
                if (peer.id() != memberId && probedIds.add(peer.id())) {
                    probe(peer);
                }
            }
        }
    }

    private void probe(Member peer) {
        runsEtcd.apply(peer)
                .whenComplete((isEtcd, thrown) -> {
                    if (thrown == null && isEtcd) etcdIds.add(peer.id());
                    else if (thrown == null) etcdIds.remove(peer.id());
                    probedIds.remove(peer.id());
                });
    }
}
