package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogIdentity;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

final class MemberPublisherTest {
    private final Deque<CompletableFuture<Result>> proposals = new ArrayDeque<>();
    private final MemberPublisher publisher =
            new MemberPublisher(
                    new LogIdentity(1, 2),
                    TestMember.CONFIG,
                    Duration.ofSeconds(7),
                    command -> {
                        proposals.add(new CompletableFuture<>());
                        return proposals.getLast();
                    },
                    () -> false);

    /** An immediate retry after TOO_MANY_REQUESTS would starve the apply loop. */
    @Test
    void rejectedProposalIsRetriedAtNextTick() {
        publisher.versionKnown().complete(null);
        publisher.publish();
        publisher.tick();
        assertEquals(1, proposals.size(), "one proposal is in flight");
        proposals.getLast().completeExceptionally(EtcdError.TOO_MANY_REQUESTS.exception());
        assertEquals(1, proposals.size());
        assertFalse(publisher.ready().isDone());
        publisher.tick();
        publisher.tick();
        assertEquals(2, proposals.size());
        proposals.getLast().complete(null);
        assertTrue(publisher.ready().isDone());
    }
}
