package io.quorate.engine.node;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.watch.Watches;

/**
 * What a running member offers to the services. The code that assembles an API takes this record,
 * and passes each handler only the parts that it uses. No part can stop the member or modify the
 * replicated state other than by a proposal.
 *
 * <p>All parts are thread-safe. Any of their methods may run one iteration of the Raft loop on the
 * calling thread. Futures are completed by the event loops, so dependent stages must be short or
 * run elsewhere (use {@code thenRunAsync}, or join on a virtual thread).
 *
 * @param memory the member's memory budget
 */
public record NodeApi(
        Kv kv,
        Watches watches,
        Leases leases,
        Cluster cluster,
        Auth auth,
        Maintenance maintenance,
        PeerService peerService,
        MemoryBudget memory) {}
