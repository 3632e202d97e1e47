package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

class CancelledProposalTest {
    private final AtomicBoolean cancelled = new AtomicBoolean();
    private final CompletableFuture<Void> submitted = new CompletableFuture<>();

    @Test
    void unsentProposalIsDropped() {
        try (TestCluster cluster = TestCluster.of(1)) {
            cancelled.set(true);
            assertEquals(EtcdError.CANCELED, errorOf(putOldValue(cluster.leader())));
            assertNull(cluster.leader().get("key"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostProposalIsResubmittedOnlyWhileItsClientWaits(boolean givesUp) {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            // The proposal must not time out, however long the election takes.
            cluster.nanoTime = () -> 0;
            for (String name : List.of("a", "b", "c")) {
                cluster.start(name, new SimulatedLog(), new SimulatedStore());
            }
            cluster.awaitReady();
            Replica oldLeader = cluster.leader();
            cluster.network.isolate(oldLeader.id());
            CompletableFuture<Result> lost = putOldValue(oldLeader);
            await(submitted);
            cancelled.set(givesUp);
            Replica newLeader = cluster.leaderOtherThan(oldLeader);
            await(newLeader.put("key", "new"));

            cluster.network.rejoin(oldLeader.id());

            if (givesUp) assertEquals(EtcdError.CANCELED, errorOf(lost));
            else await(lost);
            assertEquals(givesUp ? "new" : "old", newLeader.get("key"));
        }
    }

    private CompletableFuture<Result> putOldValue(Replica member) {
        var put = ProposalValidator.validate(TestMember.putCommand("key", "old"));
        return member.node
                .kv()
                .propose(put, Caller.ANONYMOUS, "", new Requester(this::isCancelled, null));
    }

    private boolean isCancelled() {
        boolean result = cancelled.get();
        submitted.complete(null);
        return result;
    }
}
