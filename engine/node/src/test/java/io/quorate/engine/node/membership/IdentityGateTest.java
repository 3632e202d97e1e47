package io.quorate.engine.node.membership;

import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.MemoryIdentityStore;
import io.quorate.engine.node.TestCluster;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.PeerMessage;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.membership.ClusterIdentity.Origin;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/** Tests which members accept each other's messages, and which of them exit. */
final class IdentityGateTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Directory> directories = new ArrayList<>();
    private long millis = 1_000;

    // A cluster with data. Members b and c have only ever talked to a.
    private final Directory a = new Directory(1, Origin.BOOTSTRAPPED);
    private final Directory b = new Directory(2, Origin.BOOTSTRAPPED);
    private final Directory c = new Directory(3, Origin.BOOTSTRAPPED);

    IdentityGateTest() {
        form(a, b, c);
    }

    @AfterEach
    void closeStates() {
        directories.forEach(directory -> directory.state.close());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void adviceForLostDataKeepsRoleOfMember(boolean replica) {
        var newB = new Directory(2, Origin.JOINED);
        newB.replica = replica;
        newB.restart();
        assertFalse(newB.send(c));
        assertEquals(List.of(newB), exitsAmong(c, newB));
        List<Throwable> failures = new ArrayList<>();
        newB.gate.tick(_ -> {}, failures::add);
        String advice = failures.getFirst().getMessage();
        String command =
                "etcdctl member add m --peer-urls=http://m:2380" + (replica ? " --learner" : "");
        assertTrue(advice.contains('"' + command + '"'), advice);
        assertEquals(!replica, advice.contains("--force-new-cluster"), advice);
    }

    @ParameterizedTest
    @EnumSource(Origin.class)
    void replacedDirectoryIsRefusedAndExitsWhateverItsClock(Origin origin) {
        millis = 0;
        var newB = new Directory(2, origin);
        assertFalse(c.send(newB));
        assertFalse(newB.send(c));
        assertEquals(List.of(newB), exitsAmong(c, newB));
        assertTrue(c.send(b), "the original directory can return");
    }

    @Test
    void clusterOfAForcedCopyIsIgnoredAndStopsNoOriginalWhateverItsClock() {
        millis = 0;
        var copy = new Directory(3, Origin.BOOTSTRAPPED);
        copy.store.write(c.store.read());
        copy.applyAddition(3);
        copy.forced = true;
        copy.appendAndRestart();
        var added = new Directory(4, Origin.JOINED);
        form(copy, added);

        assertFalse(copy.send(a));
        assertFalse(added.send(c));
        assertEquals(List.of(), exitsAmong(a, c, added));
    }

    @Test
    void twoEmptyMembersExitWhenTheThirdReturns() {
        var newA = new Directory(1, Origin.BOOTSTRAPPED);
        var newB = new Directory(2, Origin.BOOTSTRAPPED);
        form(newA, newB);
        assertFalse(newA.send(c));
        assertFalse(c.send(newB));
        assertEquals(List.of(newA, newB), exitsAmong(newA, newB, c));
    }

    @Test
    void clustersThatShareNoRunningMemberIdStayApart() {
        var newA = new Directory(1, Origin.BOOTSTRAPPED);
        var lateStarter = new Directory(4, Origin.BOOTSTRAPPED);
        form(newA, lateStarter);
        assertFalse(lateStarter.send(b));
        assertFalse(lateStarter.send(a));
        assertEquals(List.of(), exitsAmong(a, b, lateStarter));

        b.applyRemoval(1);
        assertFalse(lateStarter.send(b), "a removed initial member still identifies the cluster");
    }

    @Test
    void memberThatWasLeftOutOfARestoreStopsNoOne() {
        var newA = new Directory(1, Origin.IMPORTED);
        var newB = new Directory(2, Origin.IMPORTED);
        form(newA, newB);
        assertFalse(c.send(newA));
        assertEquals(List.of(), exitsAmong(newA, newB, c));
    }

    @Test
    void directoryOfAnEarlierClusterStopsNoOne() {
        var newA = new Directory(1, Origin.BOOTSTRAPPED);
        form(newA, new Directory(2, Origin.BOOTSTRAPPED), new Directory(3, Origin.BOOTSTRAPPED));
        assertFalse(c.send(newA));
        assertEquals(List.of(), exitsAmong(newA, c));
    }

    @Test
    void refusalOfAnotherDirectoryIsIgnored() {
        var newB = new Directory(2, Origin.BOOTSTRAPPED);
        assertFalse(newB.send(c));
        var newestB = new Directory(2, Origin.BOOTSTRAPPED);
        assertEquals(List.of(), exitsAmong(1, c, newestB));
    }

    @Test
    void removalOfAJoinedMemberEndsTheDisputeAboutIt() {
        assertTrue(new Directory(4, Origin.JOINED).send(a));
        assertTrue(new Directory(4, Origin.JOINED).send(b));
        assertFalse(a.send(b));
        a.applyRemoval(4);
        assertTrue(b.send(a));
        assertTrue(a.send(b));
    }

    @Test
    void founderWaitsAtItsFirstStartAndAfterADispute() {
        var newA = new Directory(1, Origin.BOOTSTRAPPED);
        newA.applyAddition(1);
        assertTrue(newA.gate.awaitsFormerPeers());
        newA.appendAndRestart();
        assertFalse(newA.gate.awaitsFormerPeers(), "an ordinary restart does not wait");

        assertFalse(c.send(newA));
        newA.restart();
        exitsAmong(19, newA);
        newA.gate.extendWait();
        exitsAmong(19, newA);
        assertTrue(newA.gate.awaitsFormerPeers());
        exitsAmong(1, newA);
        newA.gate.extendWait();
        assertFalse(newA.gate.awaitsFormerPeers());

        assertFalse(c.send(newA));
        assertEquals(List.of(newA), exitsAmong(c, newA));
    }

    @Test
    void messageWithoutAnIdentityPasses() {
        assertEquals(List.of(), a.gate.check(2, Envelope.of(heartbeat(2, 1))));
    }

    @Test
    void fullDiskOnlyDelaysTheWrite() {
        a.store.full = true;
        assertTrue(new Directory(4, Origin.JOINED).send(a));
        assertNotEquals(a.gate.identity(), a.store.read());
        a.store.full = false;
        assertEquals(List.of(), exitsAmong(a));
        a.restart();
        assertFalse(new Directory(4, Origin.JOINED).send(a));
    }

    @Test
    void interruptedFirstStartKeepsItsIdentity() {
        var joiner = new Directory(4, Origin.JOINED);
        assertTrue(joiner.send(a));
        joiner.restart();
        assertTrue(joiner.send(a));
    }

    @Test
    void newLogDoesNotInheritAnIdentity() {
        RaftLog newLog = TestCluster.openLog(new MemoryStorageProvider(), null);
        Bootstrap.of(TestMember.CONFIG, a.settings, newLog, a.state);
        assertEquals(ByteString.EMPTY, a.store.read());
    }

    /** Lets the members exchange messages with a leader, store its entry, and restart. */
    private static void form(Directory leader, Directory... followers) {
        for (Directory follower : followers) assertTrue(follower.send(leader));
        for (Directory follower : followers) {
            assertTrue(leader.send(follower));
            follower.appendAndRestart();
        }
        leader.appendAndRestart();
    }

    private static List<Directory> exitsAmong(Directory... running) {
        return exitsAmong(4, running);
    }

    /** Ticks the running members, delivers their refusals, and returns those that exit. */
    private static List<Directory> exitsAmong(int ticks, Directory... running) {
        List<Directory> exited = new ArrayList<>();
        for (int tick = 0; tick < ticks; tick++) {
            exited.clear();
            for (Directory sender : running) {
                sender.gate.tick(
                        refusal -> {
                            for (Directory receiver : running) {
                                if (receiver.id == refusal.to()) {
                                    sender.deliver(refusal, receiver);
                                }
                            }
                        },
                        failure -> exited.add(sender));
            }
        }
        return exited;
    }

    private static RaftMessage heartbeat(long from, long to) {
        return RaftMessage.of(
                MessageFactory.withoutPayload(MessageType.HEARTBEAT, to, from, 2), false);
    }

    /** A data directory, and the gate of the member that runs on it. */
    private final class Directory {
        final long id;
        final MemoryIdentityStore store = new MemoryIdentityStore();
        final RaftLog log = TestCluster.openLog(new MemoryStorageProvider(), null);
        final StateWriter state =
                StateWriter.open(TestCluster.openState(new MemoryStorageProvider(), null));
        final ClusterEnvironment settings;
        IdentityGate gate;
        boolean replica;
        boolean forced;

        Directory(long id, Origin origin) {
            this.id = id;
            Optional<ExistingCluster> clusterToJoin =
                    Optional.of(new ExistingCluster(7, List.of()))
                            .filter(_ -> origin == Origin.JOINED);
            this.settings = TestMember.environment(Optional.empty(), clusterToJoin, store);
            log.initialize(new LogIdentity(7, id));
            if (origin == Origin.IMPORTED) append(1);
            directories.add(this);
            restart();
        }

        void restart() {
            var clock = InstantSource.fixed(Instant.ofEpochMilli(millis++));
            var runtime =
                    new NodeRuntime(() -> 0, clock, Ticker.system(), random, Workers.threads());
            var config = TestMember.memberConfig("m", Map.of("m", List.of("http://m:2380")), "t");
            gate =
                    new IdentityGate(
                            config.with(REPLICA, replica).with(FORCE_NEW_CLUSTER, forced),
                            settings,
                            log,
                            state,
                            runtime);
        }

        void appendAndRestart() {
            append(2);
            restart();
        }

        private void append(long term) {
            var entry = new LogEntry(log.lastIndex() + 1, term, 0, new byte[0]);
            log.append(List.of(entry), new HardState(term, 0, 0)).join();
        }

        void applyAddition(long memberId) {
            List<String> urls = List.of("http://member:" + memberId);
            apply(new Command.MemberAdd(new Member(memberId, "", urls, List.of(), false)));
        }

        void applyRemoval(long memberId) {
            applyAddition(id);
            applyAddition(memberId);
            apply(new Command.MemberRemove(memberId));
            assertTrue(state.membership().isRemoved(memberId));
        }

        private void apply(Command command) {
            state.apply(command, new LogPosition(state.applied().index() + 1, 2));
        }

        /** Sends a heartbeat, and returns whether the receiver accepts it. */
        boolean send(Directory receiver) {
            return deliver(heartbeat(id, receiver.id), receiver);
        }

        boolean deliver(PeerMessage message, Directory receiver) {
            byte[] bytes =
                    RaftMessageCodec.encode(
                            new Envelope(message, gate.identity(), Envelope.NO_TIMELINE));
            return receiver.gate.check(id, RaftMessageCodec.decodeEnvelope(bytes)).isEmpty();
        }
    }
}
