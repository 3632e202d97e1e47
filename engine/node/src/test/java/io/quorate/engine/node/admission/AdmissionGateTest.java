package io.quorate.engine.node.admission;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.node.testing.TestMember.putCommand;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.PutRequest;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.TestCluster;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Command.Precondition;
import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.Verdict;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;

@Timeout(60)
class AdmissionGateTest {
    private static final byte[] NONE = {};
    private static final Duration NEVER = Duration.ofMinutes(1);

    private final TestCluster cluster = TestCluster.of(1);
    private final Node node = cluster.leader().node;
    private final MetricRegistry metrics = new MetricRegistry();
    private final List<AdmissionRequest> reviewed = new CopyOnWriteArrayList<>();
    private AdmissionChain chain;

    @AfterEach
    void close() {
        if (chain != null) chain.close();
        cluster.close();
    }

    private void enable(Duration timeout, AdmissionController... controllers) {
        if (chain != null) chain.close();
        var byName = new LinkedHashMap<String, AdmissionController>();
        for (AdmissionController controller : controllers) {
            byName.put("p" + byName.size(), controller);
        }
        chain = new AdmissionChain(byName, timeout, metrics);
        node.admission().enable(chain);
    }

    private Verdict rejectAll(AdmissionRequest request) {
        reviewed.add(request);
        return Verdict.reject("no");
    }

    private static String messageOf(CompletableFuture<?> future) {
        return assertThrows(CompletionException.class, future::join).getCause().getMessage();
    }

    private static Command.Txn txn(List<Command.Op> success, List<Command.Op> failure) {
        return new Command.Txn(List.of(), success, failure);
    }

    @Test
    void bothBranchesOfNestedTransactionsAreReviewed() {
        enable(NEVER, this::rejectAll);
        var touch =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("b"))
                                .setLease(7)
                                .setIgnoreValue(true)
                                .build());
        var delete = new Command.DeleteRange(bytes("c"), bytes("d"));
        var nested = txn(List.of(touch), List.of(delete));
        Command txn = txn(List.of(putCommand("a", "1")), List.of(nested));
        assertEquals(EtcdError.ADMISSION_DENIED, errorOf(node.kv().propose(txn)));
        assertEquals(
                "[PUT a, TOUCH b (expires), DELETE c to d]",
                reviewed.getFirst().writes().toString());
        assertNull(cluster.leader().get("a"));
    }

    @Test
    void v2CommandsAreDescribedByTheirEffect() {
        var any = new Precondition("", 1);
        assertWrites("[PUT /a]", new V2Command.Set("/1/b/../a", "v", false, 0, false, 0));
        assertWrites("[TOUCH /a (expires)]", new V2Command.Set("/1/a", "", false, 9, true, 0));
        assertWrites(
                "[CREATE_DIRECTORY /a (expires)]", new V2Command.Set("/1/a", "", true, 9, true, 0));
        assertWrites(
                "[PUT /q/00000000000000000000]",
                new V2Command.Create("/1/q", "v", false, true, 0, 0));
        assertWrites(
                "[PUT /00000000000000000000]", new V2Command.Create("/1", "v", false, true, 0, 0));
        assertWrites("[PUT /a]", new V2Command.Update("/1/a", "v", 0, false, 0));
        assertWrites("[PUT /a]", new V2Command.CompareAndSwap("/1/a", any, "v", 0, false, 0));
        assertWrites("[DELETE /a]", new V2Command.CompareAndDelete("/1/a", any, 0));
        assertWrites(
                "[DELETE /a, DELETE /a/ to /a0]", new V2Command.Delete("/1/a", false, true, 0));
        assertWrites("[]", new V2Command.Set("/2/users/a", "hash", false, 0, false, 0));
    }

    private static void assertWrites(String expected, V2Command command) {
        assertEquals(expected, Writes.of(new Command.V2Write(command)).toString());
    }

    @Test
    void firstRejectionEndsTheChainAndIsCounted() throws Exception {
        enable(NEVER, _ -> Verdict.accept(), this::rejectAll, this::rejectAll);
        assertEquals(
                "etcdserver: admission denied: plugin \"p1\": no",
                messageOf(node.kv().propose(putCommand("a", "1"))));
        assertEquals(1, reviewed.size());
        var text = new StringBuilder();
        metrics.writeText("quorate_admission_reviews_total", text);
        assertEquals(
                List.of(
                        "quorate_admission_reviews_total{plugin=\"p0\",result=\"accepted\"} 1",
                        "quorate_admission_reviews_total{plugin=\"p1\",result=\"rejected\"} 1"),
                text.toString().lines().filter(line -> line.endsWith("} 1")).toList());
    }

    @Test
    void pluginThatThrowsReturnsNullOrHangsFailsOnlyTheWrite() {
        var gate = new CompletableFuture<Verdict>();
        enable(
                NEVER,
                _ -> {
                    throw new NoClassDefFoundError("secret");
                });
        assertWriteFails("failed");
        enable(NEVER, _ -> null);
        assertWriteFails("failed");
        enable(Duration.ofMillis(50), _ -> gate.join());
        assertWriteFails("timed out");
        gate.complete(Verdict.accept());
        enable(NEVER, _ -> Verdict.accept());
        await(node.kv().propose(putCommand("b", "1")));
        assertNull(cluster.leader().get("a"));
    }

    private void assertWriteFails(String how) {
        assertEquals(
                "etcdserver: admission failed: admission plugin \"p0\" "
                        + how
                        + "; see the log of the member",
                messageOf(node.kv().propose(putCommand("a", "1"))));
    }

    @Test
    void maintenanceAndLeasesDoNotDependOnPlugins() {
        await(node.kv().propose(putCommand("a", "1")));
        enable(NEVER, this::rejectAll);
        var alarm = new Alarm(node.cluster().memberId(), Alarm.NOSPACE);
        await(node.leases().grant(7, 60));
        await(node.kv().propose(new Command.RaiseAlarm(alarm)));
        await(node.kv().propose(new Command.LeaseRevoke(7)));
        await(node.kv().propose(new Command.Compact(2, false)));
        await(node.kv().propose(new Command.ClearAlarm(alarm)));
        assertEquals(List.of(), reviewed);
    }

    @Test
    void callerWithoutPermissionDoesNotReachThePlugin() {
        Caller alice = enableAuth();
        enable(NEVER, this::rejectAll);
        Command put = putCommand("other", "1");
        Command txn = txn(List.of(putCommand("own", "1")), List.of(putCommand("other", "1")));
        assertEquals(EtcdError.PERMISSION_DENIED, errorOf(node.kv().propose(put, alice)));
        assertEquals(EtcdError.PERMISSION_DENIED, errorOf(node.kv().propose(txn, alice)));
        assertEquals(EtcdError.USER_EMPTY, errorOf(node.kv().propose(put)));
        assertEquals(List.of(), reviewed);

        assertEquals(
                EtcdError.ADMISSION_DENIED,
                errorOf(node.kv().propose(putCommand("own", "1"), alice)));
        assertEquals("alice", reviewed.getFirst().user());
        assertEquals(List.of("writer"), reviewed.getFirst().roles());
    }

    /** The barrier stands for a follower that catches up with a revocation. */
    @Test
    void staleMemberDoesNotDiscloseTheVerdictAfterARevocation() {
        Caller alice = enableAuth();
        enable(NEVER, this::rejectAll);
        AdmissionGate gate =
                gateThatCatchesUpWith(new AuthCommand.UserRevokeRole("alice", "writer"));
        assertEquals(
                EtcdError.AUTH_OLD_REVISION,
                errorOf(
                        gate.propose(
                                ProposalValidator.validate(putCommand("own", "1")),
                                alice,
                                "alice",
                                Requester.INTERNAL)));
    }

    @Test
    void staleMemberReviewsAWriteThatANewGrantPermits() {
        Caller alice = new Caller("alice", enableAuth().authRevision() + 1);
        enable(NEVER, this::rejectAll);
        AdmissionGate gate = gateThatCatchesUpWith(grant("other"));
        assertEquals(
                EtcdError.ADMISSION_DENIED,
                errorOf(
                        gate.propose(
                                ProposalValidator.validate(putCommand("other", "1")),
                                alice,
                                "alice",
                                Requester.INTERNAL)));
    }

    private AdmissionGate gateThatCatchesUpWith(Command change) {
        var catchUp = new CompletableFuture<Void>();
        var caughtUp =
                catchUp.thenCompose(_ -> node.kv().propose(change, node.state().auth().root()));
        var gate =
                new AdmissionGate(
                        node.state(),
                        new EtcdMemberDetector(
                                node.cluster().memberId(),
                                node.state(),
                                _ -> CompletableFuture.completedFuture(false)),
                        () -> {
                            catchUp.complete(null);
                            return CompletableFuture.allOf(caughtUp);
                        },
                        (_, _, _) ->
                                CompletableFuture.failedFuture(new AssertionError("proposed")));
        gate.enable(chain);
        return gate;
    }

    private static Command grant(String key) {
        return new AuthCommand.RoleGrantPermission(
                "writer", new Permission(Permission.READWRITE, bytes(key), NONE));
    }

    private Caller enableAuth() {
        for (Command command :
                List.of(
                        new AuthCommand.UserAdd("root", "", true),
                        new AuthCommand.UserGrantRole("root", "root"),
                        new AuthCommand.UserAdd("alice", "", true),
                        new AuthCommand.RoleAdd("writer"),
                        grant("own"),
                        new AuthCommand.UserGrantRole("alice", "writer"),
                        new AuthCommand.Enable())) {
            await(node.kv().propose(command));
        }
        return new Caller("alice", node.state().auth().revision());
    }
}
