package io.quorate.engine.node.admission;

import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Finds the members that run etcd, by asking each peer while the cluster is at protocol version 0.
 * That version alone is no proof: a cluster without etcd has it too while it starts, and while a
 * member uses {@code rafthttp}. A peer that does not respond keeps its last result. Thread-safe.
 */
public final class EtcdMemberDetector {
    static final int PROBE_INTERVAL_TICKS = 20;

    private final long memberId;
    private final StateReader state;
    private final Probe probe;
    private final Executor executor;
    private final Set<Long> etcdIds = ConcurrentHashMap.newKeySet();
    private final Set<Long> probedIds = ConcurrentHashMap.newKeySet();

    // Accessed only by the ticker.
    private long ticks;

    /** Asks a peer what it runs, and may block. */
    interface Probe {
        boolean runsEtcd(Member peer) throws IOException;
    }

    /** Creates a detector whose blocking requests run on the executor. */
    public EtcdMemberDetector(
            long memberId, StateReader state, PeerHttpClient client, Executor executor) {
        this(memberId, state, peer -> lacksProtocolHeader(client, peer), executor);
    }

    EtcdMemberDetector(long memberId, StateReader state, Probe probe, Executor executor) {
        this.memberId = memberId;
        this.state = state;
        this.probe = probe;
        this.executor = executor;
    }

    private static boolean lacksProtocolHeader(PeerHttpClient client, Member peer)
            throws IOException {
        return client.exchange(peer, client.request("GET", "/members"))
                .header(ExistingCluster.PROTOCOL_HEADER)
                .isEmpty();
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
                    executor.execute(() -> update(peer));
                }
            }
        }
    }

    private void update(Member peer) {
        try {
            if (probe.runsEtcd(peer)) etcdIds.add(peer.id());
            else etcdIds.remove(peer.id());
        } catch (IOException ignored) {
            // The last result stands.
        } finally {
            probedIds.remove(peer.id());
        }
    }
}
