package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.raft.protocol.MessageType.APP;
import static io.quorate.engine.raft.protocol.MessageType.APP_RESP;
import static io.quorate.engine.raft.protocol.MessageType.READ_INDEX;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.command.Command;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Tests what a request waits for, by withholding messages (ADR 46). */
class RoundTripTest extends ScriptedClusterTest {
    private void startThree(long newSeed) {
        seed = newSeed;
        start(3);
        complete(put(leader));
        run(200);
    }

    private void complete(CompletableFuture<?> request) {
        await(400, request::isDone);
        request.join();
    }

    private static CompletableFuture<?> read(Machine machine) {
        var barrier = node(machine).kv().readBarrier();
        machine.incarnation().scheduleReadyLoops();
        return barrier;
    }

    private void drop(MessageType type) {
        cluster.network().setDropFilter(message -> message.type() == type);
    }

    private void heal() {
        cluster.network().setDropFilter(_ -> false);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void writeThroughAFollowerIsVisibleToReadsBeforeTheLeaderKnowsThatItIsCommitted(long newSeed) {
        startThree(newSeed);
        drop(APP_RESP);
        complete(put(followers.getFirst()));
        long revision = node(followers.getFirst()).state().revision();
        assertEquals(revision - 1, node(leader).state().revision());

        complete(read(followers.getLast()));
        assertEquals(revision, node(followers.getLast()).state().revision());
        CompletableFuture<?> read = read(leader);
        run(300);
        assertFalse(read.isDone());
        heal();
        complete(read);
        assertEquals(revision, node(leader).state().revision());
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void leaseThatAFollowerHasRevokedIsNotRenewed(long newSeed) {
        startThree(newSeed);
        run(1_000);
        Machine follower = followers.getFirst();
        var grant = node(follower).leases().grant(1, 60);
        follower.incarnation().scheduleReadyLoops();
        complete(grant);
        run(200);

        drop(APP_RESP);
        var revocation = node(follower).kv().propose(new Command.LeaseRevoke(1));
        follower.incarnation().scheduleReadyLoops();
        complete(revocation);
        CompletableFuture<Long> renewal = node(leader).leases().renew(1);
        leader.incarnation().scheduleReadyLoops();
        run(300);
        heal();
        complete(renewal);
        assertEquals(0, renewal.join());
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void readWhoseIndexIsNeverCommittedCompletesUnderTheNextLeader(long newSeed) {
        startThree(newSeed);
        drop(APP);
        for (int i = 0; i < 20; i++) put(leader);
        run(300);
        CompletableFuture<?> read = read(followers.getFirst());
        run(100);
        assertFalse(read.isDone());

        leader.crash();
        heal();
        cluster.network().reportDown(leader.id());
        complete(read);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void readDoesNotWaitForTheRoundInFlightAndConfirmsItToo(long newSeed) {
        startThree(newSeed);
        List<MessageType> lost = new ArrayList<>();
        cluster.network()
                .setDropFilter(message ->
                        message.type() == READ_INDEX && lost.isEmpty() && lost.add(READ_INDEX));
        CompletableFuture<?> first = read(followers.getFirst());
        await(100, () -> !lost.isEmpty());
        complete(read(followers.getFirst()));
        complete(first);
    }

    /** A leader that was rolled back has lost what its delayed messages announce as durable. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void announcementsFromBeforeARestartAreIgnored(long newSeed) {
        startThree(newSeed);
        Machine follower = followers.getFirst();
        node(follower).participation().onPeerRestarted(followers.getLast().id());
        drop(APP_RESP);
        complete(put(follower));

        node(follower).participation().onPeerRestarted(leader.id());
        CompletableFuture<?> write = put(follower);
        run(300);
        assertFalse(write.isDone());
        heal();
        complete(write);

        // The same member leads a later term.
        for (Machine next : List.of(followers.getLast(), leader)) {
            var transfer = node(cluster.leader()).cluster().moveLeader(next.id());
            cluster.leader().incarnation().scheduleReadyLoops();
            complete(transfer);
            run(200);
        }
        complete(put(follower));
        run(200);
        drop(APP_RESP);
        complete(put(follower));
    }
}
