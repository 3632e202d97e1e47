package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.PrefixCache;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.auth.Permission;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.proxy.UpstreamMember.ClientListener;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Tests that each client of the proxy acts with its own credentials. */
@Timeout(120)
final class ProxyAuthTest {
    private static UpstreamMember member;
    private static ClientListener listener;
    private static GrpcProxy proxy;
    private static Client rootClient;
    private static AuthenticationPlugins plugins;
    private static volatile Decision decision = new Decision.Abstain();

    @BeforeAll
    static void start() {
        member = new UpstreamMember();
        // Sessions end by a real timer.
        member.wallClock = InstantSource.system();
        Authenticator authenticator = _ -> decision;
        plugins =
                new AuthenticationPlugins(
                        new TreeMap<>(Map.of("test", authenticator)),
                        Duration.ofMinutes(1),
                        /* sessionTtl= */ Duration.ofSeconds(2),
                        1 << 20,
                        member.wallClock,
                        System::nanoTime);
        member.delegateTo(plugins);
        listener = member.openListener();
        proxy = TestProxies.start(ClientConfig.of(listener.endpoint()));
        try (Client anonymousClient = connect("", "")) {
            addUser(anonymousClient, "root", "root");
            addRole(anonymousClient, "reader", "secret/", Permission.Type.READ);
            for (String name : List.of("alice", "ann")) {
                addUser(anonymousClient, name, "reader");
            }
            addUser(anonymousClient, "bob", "");
            call(
                    anonymousClient,
                    AuthGrpc.getAuthEnableMethod(),
                    AuthEnableRequest.getDefaultInstance());
        }
        rootClient = connect("root", "pw");
    }

    @AfterAll
    static void stop() {
        rootClient.close();
        proxy.close();
        member.close();
        plugins.close();
    }

    private static void addUser(Client client, String name, String role) {
        call(
                client,
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder().setName(name).setPassword("pw").build());
        if (role.equals("root")) {
            call(
                    client,
                    AuthGrpc.getRoleAddMethod(),
                    AuthRoleAddRequest.newBuilder().setName(role).build());
        }
        if (!role.isEmpty()) {
            call(
                    client,
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
        }
    }

    private static void addRole(Client client, String name, String prefix, Permission.Type type) {
        call(
                client,
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(name).build());
        call(
                client,
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(name)
                        .setPerm(
                                Permission.newBuilder()
                                        .setKey(Keys.of(prefix))
                                        .setRangeEnd(Keys.prefixEnd(Keys.of(prefix)))
                                        .setPermType(type))
                        .build());
    }

    private static <ReqT, RespT> RespT call(
            Client client, MethodDescriptor<ReqT, RespT> method, ReqT request) {
        return client.call(method, request);
    }

    private static Client connect(String name, String password) {
        return connect(proxy.address().text(), name, password);
    }

    private static Client connect(String endpoint, String name, String password) {
        // The connect timeout also limits authentication.
        ClientConfig config =
                ClientConfig.builder()
                        .endpoints(endpoint)
                        .connectTimeout(Duration.ofMinutes(1))
                        .build();
        return Client.connect(
                name.isEmpty() ? config : config.toBuilder().credentials(name, password).build());
    }

    @Test
    @Tag("GP-12")
    void requestsAreAuthorizedWithClientToken() {
        rootClient.kv().put("secret/a", "1");
        try (Client alice = connect("alice", "pw");
                Client bob = connect("bob", "pw")) {
            assertEquals("1", alice.kv().get("secret/a").orElseThrow().getValue().toStringUtf8());
            assertDenied(() -> alice.kv().put("secret/a", "2"));
            assertDenied(() -> bob.kv().get("secret/a"));
        }
    }

    private static void assertDenied(Runnable call) {
        Status status = assertThrows(StatusRuntimeException.class, call::run).getStatus();
        assertEquals("etcdserver: permission denied", status.getDescription());
        assertEquals(Status.Code.PERMISSION_DENIED, status.getCode());
    }

    /**
     * The clients of one user share one upstream watch; a user without permission gets no events.
     */
    @Test
    @Tag("GP-04")
    @Tag("GP-12")
    @Tag("GP-05")
    void clientsOfAnAuthorizedUserShareUpstreamWatch() {
        long baseRevision = member.revision();
        try (Client alice = connect("alice", "pw");
                Client second = connect("alice", "pw");
                Client bob = connect("bob", "pw");
                TestWatchStream aliceWatch = watchSecretPrefix(alice, baseRevision);
                TestWatchStream secondWatch = watchSecretPrefix(second, baseRevision);
                TestWatchStream bobWatch = watchSecretPrefix(bob, baseRevision)) {
            aliceWatch.expect("0 created @0");
            secondWatch.expect("0 created @0");
            bobWatch.expect(
                    "-1 created canceled @0: rpc error: code = PermissionDenied desc ="
                            + " etcdserver: permission denied");
            Wait.until(() -> member.watcherCount() == 1);
            Wait.until(() -> member.watchStreamCount() == 1);
            rootClient.kv().put("secret/b", "2");
            aliceWatch.expect("0 @1: secret/b=2 (1)");
            secondWatch.expect("0 @1: secret/b=2 (1)");
            // The shared watch survives when the client whose token created it cancels.
            aliceWatch.cancel(0);
            aliceWatch.expect("0 canceled @1");
            rootClient.kv().put("secret/b", "3");
            secondWatch.expect("0 @2: secret/b=3 (2)");
        }
    }

    @Test
    void watchDoesNotOutliveItsPermissionOnTheWatchOfAnotherUser() {
        long baseRevision = member.revision();
        try (Client alice = connect("alice", "pw");
                Client ann = connect("ann", "pw");
                TestWatchStream aliceWatch = watchSecretPrefix(alice, baseRevision)) {
            aliceWatch.expect("0 created @0");
            try (TestWatchStream annWatch = watchSecretPrefix(ann, baseRevision)) {
                annWatch.expect("0 created @0");
                call(
                        rootClient,
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName("ann")
                                .setRole("reader")
                                .build());
                rootClient.kv().put("secret/d", "1");

                aliceWatch.expect("0 @1: secret/d=1 (1)");
                WatchResponse response = annWatch.next();
                assertEquals(0, response.getEventsCount());
                assertTrue(
                        response.getCancelReason().endsWith("permission denied"),
                        response::toString);
            }
        }
    }

    @Test
    void lostPermissionCancelsOneWatchAndReopensNoStream() {
        addUser(rootClient, "dora", "reader");
        addRole(rootClient, "lost", "lost/", Permission.Type.READ);
        call(
                rootClient,
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder().setUser("dora").setRole("lost").build());
        long baseRevision = member.revision();
        try (Client first = connect("dora", "pw");
                Client second = connect("dora", "pw");
                var lostOnly = new TestWatchStream(first, baseRevision);
                TestWatchStream both = watchSecretPrefix(second, baseRevision)) {
            both.expect("0 created @0");
            // The upstream stream of the first client carries only the watch that will be lost.
            lostOnly.create(TestWatchStream.prefixRequest("lost/")).expect("0 created @0");
            both.create(TestWatchStream.prefixRequest("lost/")).expect("1 created @0");
            double streams = member.startedRpcCount("Watch");
            long start = System.nanoTime();

            call(
                    rootClient,
                    AuthGrpc.getRoleDeleteMethod(),
                    AuthRoleDeleteRequest.newBuilder().setRole("lost").build());
            String denied =
                    " canceled @0: rpc error: code = PermissionDenied desc = etcdserver:"
                            + " permission denied";
            lostOnly.expect("0" + denied);
            both.expect("1" + denied);
            assertEquals(streams, member.startedRpcCount("Watch"));

            // etcd's Go client panics if this notification immediately follows the cancellation.
            both.requestProgress();
            both.expect("-1 @0");
            assertTrue(System.nanoTime() - start >= Duration.ofSeconds(1).toNanos());
            rootClient.kv().put("lost/a", "1");
            rootClient.kv().put("secret/e", "1");
            both.expect("0 @2: secret/e=1 (2)");
        }
    }

    @Test
    void clientLearnsWhereToResumeBeforeItMustLogInAgain() {
        addUser(rootClient, "carl", "reader");
        long baseRevision = member.revision();
        try (Client carl = connect("carl", "pw");
                TestWatchStream watch = watchSecretPrefix(carl, baseRevision)) {
            watch.expect("0 created @0");
            rootClient.kv().put("unwatched", "1");
            setSamePassword("carl");
            rootClient.kv().put("secret/f", "1");

            watch.expect("0 @1");
            Status status = assertThrows(StatusRuntimeException.class, watch::next).getStatus();
            assertEquals(Status.Code.UNAVAILABLE, status.getCode(), status::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void idleWatchOfTheJavaClientSurvivesCompactionAndANewLogin(boolean throughProxy) {
        String user = "fay-" + throughProxy;
        addUser(rootClient, user, "reader");
        String endpoint = throughProxy ? proxy.address().text() : listener.endpoint();
        try (Client client = connect(endpoint, user, "pw");
                Watch watch = client.watch("secret/idle");
                PrefixCache cache = client.cache("secret/idle")) {
            Wait.until(cache::isCurrent);
            double reads = member.startedRpcCount("Range");
            for (int i = 0; i < 3; i++) rootClient.kv().put("unwatched", "1");
            call(
                    rootClient,
                    KVGrpc.getCompactMethod(),
                    CompactionRequest.newBuilder().setRevision(member.revision()).build());
            setSamePassword(user);
            rootClient.kv().put("secret/idle", "1");

            assertEquals(1, watch.next().orElseThrow().getEventsCount());
            cache.awaitRevision(member.revision(), Duration.ofMinutes(1));
            assertEquals(reads, member.startedRpcCount("Range"), "the cache was loaded again");
        }
    }

    private static void setSamePassword(String user) {
        call(
                rootClient,
                AuthGrpc.getUserChangePasswordMethod(),
                AuthUserChangePasswordRequest.newBuilder().setName(user).setPassword("pw").build());
    }

    @Test
    void externalUserDoesNotOutliveItsSessionOnASharedWatch() {
        long baseRevision = member.revision();
        decision = new Decision.Accept(new Identity("eve", Set.of("reader")));
        try (Client alice = connect("alice", "pw");
                TestWatchStream aliceWatch = watchSecretPrefix(alice, baseRevision)) {
            aliceWatch.expect("0 created @0");
            try (Client eve =
                            Client.connect(
                                    ClientConfig.builder()
                                            .endpoints(proxy.address().text())
                                            .authToken("bearer")
                                            .build());
                    TestWatchStream eveWatch = watchSecretPrefix(eve, baseRevision)) {
                eveWatch.expect("0 created @0");

                // While the token is valid, the proxy resumes the watch in a new session.
                double streams = member.startedRpcCount("Watch");
                Wait.until(() -> member.startedRpcCount("Watch") > streams);
                rootClient.kv().put("secret/c", "1");
                eveWatch.expect("0 @1: secret/c=1 (1)");

                decision = new Decision.Reject("removed from the directory");
                eveWatch.expect("0 @1");
                Status status =
                        assertThrows(StatusRuntimeException.class, eveWatch::next).getStatus();
                assertEquals(Status.Code.UNAVAILABLE, status.getCode(), status::toString);
            }
            rootClient.kv().put("secret/c", "2");
            aliceWatch.expect("0 @1: secret/c=1 (1)", "0 @2: secret/c=2 (2)");
        }
    }

    private static TestWatchStream watchSecretPrefix(Client client, long baseRevision) {
        return new TestWatchStream(client, baseRevision)
                .create(TestWatchStream.prefixRequest("secret/"));
    }
}
