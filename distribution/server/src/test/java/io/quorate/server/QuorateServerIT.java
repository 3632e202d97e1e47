package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.Watch;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.ManagedServer;
import io.quorate.engine.server.Server;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.server.config.ConfigLoader;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;

/** Starts and stops members. */
class QuorateServerIT extends MemberTestBase {
    @Test
    void builderRestartsMemberWithItsData() {
        QuorateServer.Builder builder = member(0);
        QuorateServer first = start(builder);
        put(first, "value");
        first.ready().join();
        assertTrue(first.readiness().ok() && first.leadership().isLeader());

        first.close();

        assertTrue(first.terminated().isDone());
        assertFalse(first.readiness().ok() || first.leadership().isLeader());
        assertEquals("value", get(start(builder)));
    }

    @Test
    void flagsOverrideConfigFile() throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "secret");
        Path file =
                Files.writeString(
                        directory.resolve("etcd.yml"),
                        "name: other\nroot-password-file: " + password);
        QuorateServer server = start(member(0).configFile(file));

        assertFails(StatusRuntimeException.class, "user name is empty", () -> put(server, "value"));
        try (Client root =
                server.client(CLIENT.toBuilder().credentials("root", "secret").build())) {
            var listed = root.cluster().list(true).getMembers(0);
            assertEquals("m0", listed.getName());
            assertEquals(List.of(), listed.getClientURLsList());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "--data-dri=x, did you mean --data-dir",
        "--snapshot-count=many, invalid value",
        "--election-timeout=1, --election-timeout",
        "--config-file=missing.yml, missing.yml",
        "--help, not a setting",
        "--crypto-plugin=fips, providers of its application",
        "name=a, not a valid flag"
    })
    void invalidFlagIsRejectedBeforeAnythingIsWritten(String flag, String message) {
        assertFails(IllegalArgumentException.class, message, () -> start(member(0).flags(flag)));
        assertFalse(Files.exists(directory.resolve("m0")));
    }

    @ParameterizedTest
    @CsvSource({
        "--storage-state=file, quorate-backends-file",
        "--transport=tcp, quorate-transports-tcp",
        "--enable-v2, quorate-engine-v2",
        "--enable-distributed-tracing, quorate-engine-tracing"
    })
    void missingProviderNamesItsArtifact(String flag, String artifact) {
        assertFails(IllegalStateException.class, artifact, () -> start(member(0).flags(flag)));
    }

    @Test
    void blockedCallbacksDelayNeitherRequestsNorClose() {
        var released = new CompletableFuture<Void>();
        QuorateServer server = start(clusterMember(0).onLeaderChange(_ -> released.join()));
        // There is no quorum yet, so these do not run on this thread.
        server.ready().thenRun(released::join);
        server.terminated().thenRun(released::join);
        start(clusterMember(1));
        start(clusterMember(2));

        put(server, "value");
        server.close();
        released.complete(null);
    }

    @Test
    void listenerCanCloseMember() {
        var server = new CompletableFuture<QuorateServer>();
        server.complete(start(member(0).onLeaderChange(_ -> server.join().close())));
        server.join().terminated().join();
    }

    @Test
    void closeWithoutQuorumFailsReadiness() {
        QuorateServer server = start(clusterMember(0));
        server.close();
        assertThrows(CompletionException.class, server.ready()::join);
    }

    @Test
    void failedMemberReleasesItsDirectoryAndPortBeforeItReportsTheError() {
        var node = new CompletableFuture<Node>();
        var server =
                new QuorateServer(
                        ConfigLoader.loadEmbedded(List.of(flags(0))), node::complete, List.of());
        put(server, "value");

        node.join().fail(new OutOfMemoryError("thrown by the test"));

        assertFails(CompletionException.class, "thrown by the test", server.terminated()::join);
        assertFalse(server.leadership().isLeader());
        assertEquals("value", get(start(member(0))));
    }

    @Test
    @Tag("ci")
    void clusterReportsNewLeaderAndRefusesMemberThatLostItsData() throws InterruptedException {
        var elected = new LinkedBlockingQueue<Integer>();
        for (int index : List.of(0, 1, 2)) {
            start(
                    clusterMember(index)
                            .onLeaderChange(leadership -> {
                                if (leadership.isLeader()) elected.add(index);
                            }));
        }
        servers.forEach(server -> server.ready().join());
        int first = elected.take();
        put(servers.get(first), "value");

        servers.get(first).close();

        int second = first;
        while (second == first) second = elected.take();
        assertEquals("value", get(servers.get(second)));
        // It has published no client URLs, by which etcd tells that a member has run before.
        QuorateServer empty =
                start(clusterMember(first).set("data-dir", directory.resolve("empty")));
        assertFails(CompletionException.class, "member remove", empty.terminated()::join);
    }

    @Test
    @Tag("ci")
    void automaticMembershipNeedsNoClientPort() throws IOException {
        resize(1);
        QuorateServer.Builder builder = automaticMember(0);
        put(start(builder), "value");
        servers.getFirst().close();
        assertEquals("value", get(start(builder)));
    }

    @Test
    @Tag("ci")
    void smallTransactionThatIsNestedTooDeeplyGetsTheLimit() throws IOException {
        resize(1);
        try (Client client = start(automaticMember(0)).client()) {
            TxnRequest txn = TxnRequest.getDefaultInstance();
            for (int i = 0; i < 60; i++) {
                txn =
                        TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestTxn(txn))
                                .build();
            }
            TxnRequest nested = txn;

            assertFails(
                    StatusRuntimeException.class,
                    "the limit is 50 levels",
                    () -> client.kv().txn(nested));
        }
    }

    @Test
    @Tag("ci")
    void callsOfRemovedInstanceFailUntilItIsDesiredAgain() throws IOException {
        resize(2);
        start(automaticMember(0));
        QuorateServer surplus = start(automaticMember(1));
        try (Client client = surplus.client()) {
            FencedLock lock = client.lock("held");
            Watch watch = client.watch("key");

            resize(1);

            for (Executable call :
                    List.<Executable>of(
                            watch::next,
                            () -> client.kv().put("key", "value"),
                            () -> client.kv().get("key"),
                            () -> client.lock("other"))) {
                var failure = assertThrows(StatusRuntimeException.class, call);
                assertEquals(Status.Code.FAILED_PRECONDITION, failure.getStatus().getCode());
                assertTrue(failure.getMessage().contains("desired members"), failure::toString);
            }
            Wait.until(() -> !lock.isHeld());
            assertTrue(surplus.readiness().reason().contains("not among the 1 desired members"));
            assertTrue(surplus.liveness().ok());

            resize(2);

            awaitReadiness(surplus);
            client.kv().put("key", "value");
        }
    }

    @Test
    @Tag("ci")
    void callsFailAfterRemovedInstanceRestartsWithItsOldSize() throws IOException {
        resize(2);
        start(automaticMember(0));
        QuorateServer surplus = start(automaticMember(1));
        awaitReadiness(surplus);
        resize(1);
        Wait.until(() -> surplus.readiness().reason().contains("not among"));
        surplus.close();
        Path stale = Files.writeString(directory.resolve("stale"), "size=2");

        QuorateServer restarted =
                start(automaticMember(1).set("discovery-setting", "auto.file=" + stale));

        assertFails(
                StatusRuntimeException.class,
                "the leader has 1 desired members",
                () -> put(restarted, "value"));
    }

    @Test
    @Tag("ci")
    void concurrentCloseWaitsForTheFirst() throws Exception {
        resize(1);
        ServerConfig config = automaticMember(0).loadConfig();
        Server server = ManagedServer.start(config, _ -> {});
        var hasTerminated = new CompletableFuture<Boolean>();
        try (Client client = Clients.over(new RpcClient(CLIENT, server.channel()))) {
            // The session's renewals keep the first close in its grace period.
            var _ = client.session(Duration.ofMinutes(5));
            Thread.ofPlatform().start(server::close);
            Wait.until(() -> !server.probe(Probe.LIVEZ).isEmpty());
            Thread second =
                    Thread.ofPlatform()
                            .start(() -> {
                                server.close();
                                hasTerminated.complete(server.terminated().isDone());
                            });
            Wait.until(() -> second.getState() != Thread.State.RUNNABLE);
        }
        assertTrue(hasTerminated.join());
        put(start(automaticMember(0)), "value");
    }
}
