package io.quorate.engine.service.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.common.WatchExtensions;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Tests that the streams of an external user do not outlive its session. */
class ExternalSessionStreamsTest {
    private static V3Server server;
    private static AuthenticationPlugins plugins;

    @BeforeAll
    static void start() {
        server = new V3Server();
        Authenticator authenticator = ExternalSessionStreamsTest::authenticate;
        plugins =
                new AuthenticationPlugins(
                        new TreeMap<>(Map.of("test", authenticator)),
                        Duration.ofMinutes(1),
                        Duration.ofHours(1),
                        1 << 20,
                        server.wallClock,
                        System::nanoTime);
        server.node.auth().tokens().delegateTo(plugins);
        server.node.kv().propose(new Command.ClusterVersion("3.7.0", OptionalInt.of(3))).join();
        AuthGrpc.newBlockingStub(server.channel)
                .userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
        server.node.kv().propose(new AuthCommand.UserGrantRole("root", "root")).join();
        server.node.kv().propose(new AuthCommand.Enable()).join();
    }

    @AfterAll
    static void stop() {
        server.close();
        plugins.close();
    }

    private static Decision authenticate(Credentials credentials) throws IOException {
        String token = credentials instanceof Credentials.BearerToken(String text) ? text : "";
        if (token.equals("unreachable")) throw new IOException("the provider is down");
        Optional<Instant> expiry =
                Optional.of(server.wallClock.instant().plusSeconds(2))
                        .filter(_ -> token.startsWith("short"));
        return new Decision.Accept(new Identity("alice", Set.of("root"), expiry));
    }

    @Test
    void onlyTheWatchWhoseSessionHasEndedIsClosed() {
        try (WatchClient local = watch(login("root"));
                WatchClient external = watch(login("alice"))) {
            assertFalse(isSessionBound(local.next()));
            assertTrue(isSessionBound(external.next()));

            try (WatchClient expiring = watch("short-watch")) {
                assertSessionEnded(expiring.awaitCloseStatus());
                expiring.expect("0 created @1", "0 @1");
            }

            server.kv
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers("long")))
                    .put(TestRequests.put("k", "v"));
            assertEquals(1, local.next().getEventsCount());
            assertEquals(1, external.next().getEventsCount());
        }
    }

    @Test
    void observeEndsWithTheSession() {
        var leaders =
                ElectionGrpc.newBlockingStub(server.channel)
                        .withInterceptors(
                                MetadataUtils.newAttachHeadersInterceptor(headers("short-observe")))
                        .withDeadlineAfter(30, TimeUnit.SECONDS)
                        .observe(
                                LeaderRequest.newBuilder()
                                        .setName(TestRequests.bytes("e"))
                                        .build());

        assertSessionEnded(assertThrows(StatusRuntimeException.class, leaders::next).getStatus());
    }

    @Test
    void pluginFailureIsRetryableInsteadOfCancelingTheWatch() {
        try (WatchClient client = watch("unreachable")) {
            Status status = client.awaitCloseStatus();
            assertEquals(Status.Code.UNAVAILABLE, status.getCode());
            assertEquals(EtcdError.AUTH_PLUGIN_FAILED.message(), status.getDescription());
        }
    }

    private static void assertSessionEnded(Status status) {
        assertEquals(Status.Code.UNAVAILABLE, status.getCode(), status::toString);
        assertEquals(GrpcStatuses.SESSION_ENDED.getDescription(), status.getDescription());
    }

    private static boolean isSessionBound(WatchResponse response) {
        assertTrue(response.getCreated() && !response.getCanceled(), response::toString);
        return response.getUnknownFields().hasField(WatchExtensions.SESSION_BOUND_FIELD);
    }

    private static String login(String user) {
        return AuthGrpc.newBlockingStub(server.channel)
                .authenticate(
                        AuthenticateRequest.newBuilder().setName(user).setPassword("pw").build())
                .getToken();
    }

    private static WatchClient watch(String token) {
        var client = new WatchClient(server.channel, headers(token), Integer.MAX_VALUE);
        client.createWatch("k");
        return client;
    }

    private static Metadata headers(String token) {
        var headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return headers;
    }
}
