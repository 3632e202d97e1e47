package io.quorate.engine.node.peer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.codec.PeerCall;
import io.quorate.engine.node.codec.PeerCall.Kind;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

class TransportPeerClientTest {
    private static final Member LEADER = new Member(1, "leader", List.of(), List.of(), false);
    private static final long TIMEOUT = 70;
    private static final long RETRANSMIT = 5;
    private static final long[] LEASES = {7, 8};

    private final Deque<PeerCall> wire = new ArrayDeque<>();
    private final CompletableFuture<Optional<LeaseTimeToLive>> query = new CompletableFuture<>();
    private final TransportPeerClient leader = start(1, 0);
    private final TransportPeerClient follower = start(2, 0);
    private boolean servesRequests = true;
    private long now;

    @Test
    void lostRequestAndLostResponseAreRetransmitted() {
        var ttls = follower.renewAll(LEADER, LEASES);
        wire.remove();
        advance(RETRANSMIT - 1);
        assertTrue(wire.isEmpty());
        advance(1);
        leader.handle(2, wire.remove());
        wire.remove();
        advance(RETRANSMIT);
        deliverAll();
        assertArrayEquals(LEASES, ttls.resultNow());
    }

    @Test
    void requestThatHasEndedIsNotRetransmitted() {
        follower.renewAll(LEADER, LEASES).cancel(true);
        var unanswered = follower.renewAll(LEADER, LEASES);
        wire.clear();
        advance(RETRANSMIT);
        advance(TIMEOUT);
        assertEquals(1, wire.size());
        assertInstanceOf(IOException.class, unanswered.exceptionNow());
    }

    @Test
    void responseOfAnotherPeerOrFromBeforeARestartIsIgnored() {
        var ttls = follower.renewAll(LEADER, LEASES);
        leader.handle(2, wire.remove());
        PeerCall response = wire.remove();
        follower.handle(3, response);
        assertFalse(ttls.isDone());

        TransportPeerClient restarted = start(2, 1000);
        var laterTtls = restarted.renewAll(LEADER, LEASES);
        restarted.handle(1, response);
        assertFalse(laterTtls.isDone());
    }

    @Test
    void leaderThatWasDowngradedGetsNoFurtherMessage() {
        var ttls = follower.renewAll(LEADER, LEASES);
        wire.clear();
        servesRequests = false;
        advance(RETRANSMIT);
        assertInstanceOf(IOException.class, ttls.exceptionNow());
        assertTrue(follower.renewAll(LEADER, LEASES).isCompletedExceptionally());
        assertTrue(follower.timeToLive(LEADER, 7).isCompletedExceptionally());
        assertTrue(follower.checkPromotion(LEADER, 7).isCompletedExceptionally());
        assertTrue(wire.isEmpty());
    }

    @Test
    void onlyPromotionErrorsArePassedOn() {
        for (int i = 0; i < EtcdError.values().length; i++) {
            var check = follower.checkPromotion(LEADER, i);
            deliverAll();
            EtcdError error = EtcdError.values()[i];
            if (PeerClient.PROMOTION_ERRORS.contains(error)) {
                assertEquals(error, ((EtcdException) check.exceptionNow()).error());
            } else {
                assertInstanceOf(IOException.class, check.exceptionNow());
            }
        }
    }

    @Test
    void queriesAreLimitedOnBothSidesAndDoNotBlockRenewals() {
        for (int i = 0; i < TransportPeerClient.MAX_SENT_QUERIES; i++) {
            assertFalse(follower.timeToLive(LEADER, 7).isDone());
        }
        assertInstanceOf(IOException.class, follower.timeToLive(LEADER, 7).exceptionNow());
        PeerCall request = wire.remove();
        wire.clear();
        for (int i = 0; i <= TransportPeerClient.MAX_SERVED_QUERIES; i++) {
            leader.handle(2, request);
        }
        assertEquals(Kind.UNAVAILABLE, wire.remove().kind());
        var ttls = follower.renewAll(LEADER, LEASES);
        deliverAll();
        assertArrayEquals(LEASES, ttls.resultNow());

        query.complete(Optional.of(new LeaseTimeToLive(7, 10, 9)));
        deliverAll();
        var admitted = follower.timeToLive(LEADER, 7);
        deliverAll();
        assertEquals(query.resultNow(), admitted.resultNow());
    }

    @Test
    void resultOfTheWrongLengthIsRejected() {
        var ttls = follower.renewAll(LEADER, LEASES);
        var result = new PeerCall(2, 1, Kind.RESULT, 0, new long[1]);
        assertThrows(IllegalArgumentException.class, () -> follower.handle(1, result));
        assertFalse(ttls.isDone());
    }

    private void advance(long nanos) {
        now += nanos;
        follower.tick();
    }

    private void deliverAll() {
        while (!wire.isEmpty()) {
            PeerCall message = wire.remove();
            (message.to() == 1 ? leader : follower).handle(message.from(), message);
        }
    }

    private TransportPeerClient start(long memberId, long firstId) {
        var client =
                new TransportPeerClient(
                        memberId,
                        new StandalonePeerClient(),
                        _ -> servesRequests,
                        firstId,
                        () -> now,
                        Duration.ofNanos(TIMEOUT),
                        Duration.ofNanos(RETRANSMIT));
        client.start(wire::add, new EchoService());
        return client;
    }

    /** Derives its results from the IDs in the requests. */
    private final class EchoService implements TransportPeerClient.Service {
        @Override
        public CompletableFuture<long[]> renewAll(long[] leaseIds) {
            return CompletableFuture.completedFuture(leaseIds);
        }

        @Override
        public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long leaseId) {
            return query;
        }

        @Override
        public CompletableFuture<Void> checkPromotion(long learnerId) {
            return CompletableFuture.failedFuture(EtcdError.values()[(int) learnerId].exception());
        }
    }
}
