package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.PutRequest;
import io.quorate.backend.file.FileStorageProvider;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.v2store.V2Command;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tests that invalid entries are kept out of the log, and do not stop a member whose log already
 * contains them.
 */
@Timeout(120)
@Tag("ci")
final class PoisonEntryIT {
    private static final String LONG_NAME = "é".repeat(16_384) + "x";
    private static final StorageProvider FILE_STORAGE = new FileStorageProvider();

    @TempDir Path directory;

    /** Commands that must not be proposed, with the error for each. */
    private static Map<Command, EtcdError> invalidCommands() {
        Map<Command, EtcdError> errorsByCommand = new LinkedHashMap<>();
        for (List<String> urls :
                List.of(
                        List.<String>of(),
                        List.of("127.0.0.1:9"),
                        List.of("http://a:1", "http://b"),
                        List.of("http://a:65536"))) {
            errorsByCommand.put(memberAdd(9, urls, true), EtcdError.BAD_MEMBER_URLS);
            errorsByCommand.put(new Command.MemberUpdate(9, urls), EtcdError.BAD_MEMBER_URLS);
        }
        for (long id : new long[] {0, -1, -2}) {
            errorsByCommand.put(
                    memberAdd(id, List.of("http://a:1"), true), EtcdError.RESERVED_MEMBER_ID);
        }
        errorsByCommand.put(
                new Command.MemberAttributes(9, LONG_NAME, List.of()), EtcdError.REQUEST_TOO_LARGE);
        errorsByCommand.put(
                new Command.MemberAttributes(9, "a", Collections.nCopies(1 << 14, "")),
                EtcdError.REQUEST_TOO_LARGE);
        errorsByCommand.put(new AuthCommand.RoleAdd(LONG_NAME), EtcdError.NAME_TOO_LONG);
        errorsByCommand.put(new AuthCommand.UserAdd(LONG_NAME, "", true), EtcdError.NAME_TOO_LONG);
        errorsByCommand.put(TestMember.putCommand("", "v"), EtcdError.KEY_NOT_PROVIDED);
        errorsByCommand.put(txn(new Command.EmptyOp()), EtcdError.KEY_NOT_FOUND);
        errorsByCommand.put(nestedTxn(CommandCodec.MAX_TXN_DEPTH + 1), EtcdError.TOO_MANY_OPS);
        errorsByCommand.put(new Command.ClusterVersion("three"), EtcdError.MALFORMED_VERSION);
        errorsByCommand.put(
                new Command.Downgrade(new DowngradeInfo(true, "3.x")), EtcdError.MALFORMED_VERSION);
        errorsByCommand.put(v2Set("/2/users" + "/n".repeat(1000), ""), EtcdError.PATH_TOO_LONG);
        errorsByCommand.put(v2Set("/1/" + "n".repeat(8192), ""), EtcdError.PATH_TOO_LONG);
        return errorsByCommand;
    }

    @Test
    void invalidCommandIsRejectedBeforeItIsLogged() {
        try (var member = new TestMember(new SimulatedLog(), new SimulatedStore()).awaitReady()) {
            long index = member.node.cluster().committedIndex();

            invalidCommands()
                    .forEach((command, error) ->
                            assertEquals(error, errorOf(member.node.kv().propose(command))));
            assertEquals(
                    EtcdError.UNPAIRED_SURROGATE,
                    errorOf(member.node.kv().propose(v2Set("/1/k", "a\ud800"))));

            assertEquals(index, member.node.cluster().committedIndex());
        }
    }

    @Test
    void commandsAtTheLimitsAreAppliedByAllMembers() {
        try (var cluster = TestCluster.of(3)) {
            Node follower = cluster.followers().getFirst().node;

            await(follower.kv().propose(new AuthCommand.RoleAdd("é".repeat(16_384))));
            await(follower.kv().propose(v2Set("/1" + "/n".repeat(1000), "😀")));
            await(follower.kv().propose(v2Set("/1/" + "m".repeat(8191), "")));
            await(follower.kv().propose(nestedTxn(CommandCodec.MAX_TXN_DEPTH)));

            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    void leaderDropsInvalidForwardedProposalsAndKeepsTheRest() {
        try (var cluster = TestCluster.of(3)) {
            TestCluster.Replica leader = cluster.leader();
            TestCluster.Replica follower = cluster.followers().getFirst();
            cluster.stopTicks();
            await(leader.put("before", "v"));
            long index = leader.node.cluster().committedIndex();
            List<Entry> entries = new ArrayList<>(malformedEntries());
            invalidCommands().keySet().forEach(command -> entries.add(entry(command)));
            // A request of a later release, and a joint configuration change.
            entries.add(new Entry(0, 0, EntryType.NORMAL, new byte[] {(byte) 0x82, 0x7d, 0}));
            entries.add(new Entry(0, 0, EntryType.CONF_CHANGE_V2, new byte[0]));
            entries.add(entry(TestMember.putCommand("valid", "v")));

            forwardProposal(cluster, follower, leader, List.of());
            forwardProposal(cluster, follower, leader, entries);

            Wait.until(() -> leader.getLocally("valid") != null || leader.failure.isDone());
            assertFalse(leader.failure.isDone(), () -> leader.failure.join().toString());
            assertEquals(index + 1, leader.node.cluster().committedIndex());
            cluster.resumeTicks();
        }
    }

    @Test
    void malformedCommittedEntriesAreNoOps() {
        List<Entry> entries = new ArrayList<>(malformedEntries());
        entries.add(entry(txn(putCommand("partial"), new Command.EmptyOp())));
        entries.add(entry(new Command.ClusterVersion("three")));
        entries.add(entry(new Command.Downgrade(new DowngradeInfo(true, "3.x"))));
        entries.add(entry(new Command.V2Write(new V2Command.Expire(Long.MAX_VALUE))));
        appendCommitted(entries);

        try (RaftLog log = TestCluster.openLog(FILE_STORAGE, directory);
                StateStore store = TestCluster.openState(FILE_STORAGE, directory);
                StateWriter state = StateWriter.open(store)) {
            var before = state.storage().hash();
            assertEquals(1, LogReplayer.membersAfterReplay(log, state).size());
            LogReplayer.replay(log, state, command -> true);
            assertEquals(log.lastIndex(), state.applied().index());
            assertEquals(before, state.storage().hash());
        }
        appendCommitted(entries);
        try (var cluster = startCluster()) {
            TestCluster.Replica member = cluster.leader();
            await(member.put("after", "v"));
            assertNull(member.get("partial"));
            assertEquals(1, member.node.state().membership().members().size());
        }
    }

    /**
     * On the second start, the invalid member record is loaded from the state store instead of the
     * log.
     */
    @ParameterizedTest
    @ValueSource(strings = {"", "127.0.0.1:9", "http://127.0.0.1:9 ", "http://a b:9"})
    void memberStartsWithInvalidPeerUrlInItsLogAndRecordCanBeRepaired(String url) {
        List<String> urls = url.isEmpty() ? List.of() : List.of(url);
        appendCommitted(
                List.of(
                        entry(memberAdd(8, urls, true)),
                        entry(memberAdd(9, List.of("http://nine:1"), true)),
                        entry(new Command.MemberRemove(8)),
                        entry(new Command.MemberUpdate(9, urls))));
        startCluster().close();

        try (var cluster = startCluster()) {
            Node node = cluster.leader().node;
            assertEquals(urls, node.state().membership().members().getFirst().peerUrls());
            await(
                    node.cluster()
                            .reconfigure(new Command.MemberUpdate(9, List.of("http://nine:2"))));
            assertEquals(
                    List.of("http://nine:2"),
                    node.state().membership().members().getFirst().peerUrls());
            await(node.cluster().reconfigure(new Command.MemberRemove(9)));
        }
    }

    @Test
    void forceNewClusterRemovesVoterWithInvalidPeerUrl() {
        appendCommitted(List.of(entry(memberAdd(9, List.of(), false))));

        try (var cluster = unstartedCluster()) {
            TestCluster.Replica member = cluster.startForced("a", FILE_STORAGE, directory);
            await(member.put("after", "v"));
            assertEquals(1, member.node.state().membership().members().size());
        }
    }

    @Test
    void twoVotersKeepTheirQuorumWhenOneHasNoValidPeerUrl() {
        try (var cluster = TestCluster.unstarted(2)) {
            long id = cluster.start("a", FILE_STORAGE, directory.resolve("a")).id();
            cluster.start("b", FILE_STORAGE, directory.resolve("b"));
            cluster.awaitReady();
            List.copyOf(cluster.replicas.values()).forEach(TestCluster.Replica::close);
            for (String name : List.of("a", "b")) {
                try (StateStore store =
                                TestCluster.openState(FILE_STORAGE, directory.resolve(name));
                        StateWriter state = StateWriter.open(store)) {
                    state.apply(new Command.MemberUpdate(id, List.of()), state.applied());
                    await(state.commit(StateStore.Durability.SYNC));
                }
                cluster.start(name, FILE_STORAGE, directory.resolve(name));
            }
            cluster.awaitReady();

            await(
                    cluster.leader()
                            .node
                            .cluster()
                            .reconfigure(new Command.MemberUpdate(id, List.of("http://a:1"))));
        }
    }

    @Test
    void overlongRoleOfAnEarlierReleaseIsAppliedAndCanBeDeleted() {
        appendCommitted(List.of(entry(new AuthCommand.RoleAdd(LONG_NAME))));

        try (var cluster = startCluster()) {
            Node node = cluster.leader().node;
            assertEquals(List.of(LONG_NAME), node.state().auth().roleNames());
            await(node.kv().propose(new AuthCommand.RoleDelete(LONG_NAME)));
            assertEquals(List.of(), node.state().auth().roleNames());
        }
    }

    /**
     * Each entry is only a few bytes long but rewrites a 1 MiB value. Storage plugins are required
     * to accept batches of only 64 MiB.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replayOfSmallEntriesThatRewriteALargeValueCommitsBoundedBatches(boolean offline) {
        byte[] key = bytes("large");
        List<Entry> entries = new ArrayList<>();
        entries.add(entry(new Command.Put(key, new byte[1 << 20], 0)));
        entries.addAll(
                Collections.nCopies(
                        70,
                        entry(
                                new Command.Put(
                                        PutRequest.newBuilder()
                                                .setKey(ZeroCopyBytes.of(key))
                                                .setIgnoreValue(true)
                                                .build()))));
        appendCommitted(entries);
        var largestBatchBytes = new AtomicLong();
        StateStore store =
                withBatchSizeTracking(
                        TestCluster.openState(FILE_STORAGE, directory), largestBatchBytes);
        RaftLog log = TestCluster.openLog(FILE_STORAGE, directory);

        if (offline) {
            try (log;
                    store;
                    StateWriter state = StateWriter.open(store)) {
                LogReplayer.replay(log, state, command -> true);
                assertEquals(72, state.revision());
            }
        } else {
            try (var cluster = unstartedCluster()) {
                TestCluster.Replica member = cluster.start("a", log, store);
                Wait.until(() -> member.revision() == 72);
            }
        }

        assertTrue(largestBatchBytes.get() <= 64 << 20, largestBatchBytes + " bytes in one batch");
    }

    private static StateStore withBatchSizeTracking(StateStore store, AtomicLong largestBatch) {
        return (StateStore)
                Proxy.newProxyInstance(
                        StateStore.class.getClassLoader(),
                        new Class<?>[] {StateStore.class},
                        (proxy, method, arguments) -> {
                            if (arguments != null && arguments[0] instanceof WriteBatch batch) {
                                largestBatch.accumulateAndGet(batch.bytes(), Math::max);
                            }
                            return method.invoke(store, arguments);
                        });
    }

    /** Entries that no release writes. */
    private static List<Entry> malformedEntries() {
        byte[] memberNineJson =
                MemberJson.write(new Member(9, "", List.of("http://a:1"), List.of(), false));
        return List.of(
                new Entry(0, 0, EntryType.NORMAL, new byte[] {(byte) 0xff}),
                // A header without an operation.
                new Entry(0, 0, EntryType.NORMAL, new byte[] {(byte) 0xa2, 0x06, 0}),
                new Entry(0, 0, EntryType.CONF_CHANGE, new byte[] {(byte) 0xff}),
                confChangeEntry(ConfChange.Kind.ADD_NODE, 9, bytes("not JSON")),
                confChangeEntry(ConfChange.Kind.UPDATE_NODE, 9, new byte[0]),
                confChangeEntry(ConfChange.Kind.ADD_NODE, 8, memberNineJson),
                confChangeEntry(ConfChange.Kind.ADD_LEARNER_NODE, 9, memberNineJson),
                entry(memberAdd(0, List.of("http://a:1"), false)),
                entry(memberAdd(-1, List.of("http://a:1"), false)));
    }

    /** Appends committed entries to the log of a stopped single member, without validation. */
    private void appendCommitted(List<Entry> entries) {
        startCluster().close();
        try (RaftLog log = TestCluster.openLog(FILE_STORAGE, directory)) {
            HardState hardState = log.hardState();
            List<LogEntry> logEntries = new ArrayList<>();
            for (Entry entry : entries) {
                long index = log.lastIndex() + 1 + logEntries.size();
                logEntries.add(
                        new LogEntry(
                                index, hardState.term(), entry.type().ordinal(), entry.data()));
            }
            var committedState =
                    new HardState(hardState.term(), hardState.vote(), logEntries.getLast().index());
            await(log.append(logEntries, committedState));
        }
    }

    private static TestCluster unstartedCluster() {
        return TestCluster.unstarted(1);
    }

    private TestCluster startCluster() {
        TestCluster cluster = unstartedCluster();
        cluster.start("a", FILE_STORAGE, directory);
        cluster.awaitReady();
        return cluster;
    }

    private static void forwardProposal(
            TestCluster cluster,
            TestCluster.Replica from,
            TestCluster.Replica to,
            List<Entry> entries) {
        var proposal =
                new Message(
                        MessageType.PROP,
                        to.id(),
                        from.id(),
                        0,
                        0,
                        0,
                        entries,
                        0,
                        0,
                        null,
                        false,
                        0,
                        new byte[0],
                        List.of());
        cluster.network.inject(from.id(), to.id(), RaftMessageCodec.encode(proposal));
    }

    private static Entry entry(Command command) {
        if (!MembershipChangeCodec.isMembershipChange(command)) {
            return new Entry(
                    0, 0, EntryType.NORMAL, CommandCodec.encode(1, command, Caller.ANONYMOUS));
        }
        byte[] data = ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(1, command));
        return new Entry(0, 0, EntryType.CONF_CHANGE, data);
    }

    private static Entry confChangeEntry(ConfChange.Kind kind, long id, byte[] context) {
        byte[] data = ConfChangeCodec.encode(ConfChange.single(1, kind, id, context));
        return new Entry(0, 0, EntryType.CONF_CHANGE, data);
    }

    private static Command memberAdd(long id, List<String> peerUrls, boolean learner) {
        return new Command.MemberAdd(new Member(id, "", peerUrls, List.of(), learner));
    }

    private static Command v2Set(String path, String value) {
        return new Command.V2Write(new V2Command.Set(path, value, false, 0, false, 1));
    }

    private static Command.Put putCommand(String key) {
        return TestMember.putCommand(key, "v");
    }

    private static Command.Txn txn(Command.Op... success) {
        return new Command.Txn(List.of(), List.of(success), List.of());
    }

    private static Command.Txn nestedTxn(int depth) {
        Command.Txn txn = txn(putCommand("nested"));
        for (int level = 1; level < depth; level++) txn = txn(txn);
        return txn;
    }
}
