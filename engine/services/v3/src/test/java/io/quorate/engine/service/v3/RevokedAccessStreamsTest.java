package io.quorate.engine.service.v3;

import static io.quorate.engine.node.testing.TestMember.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Permission;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Tests that a stream ends when its user loses access, and only then. */
class RevokedAccessStreamsTest {
    private static final Permission READ =
            new Permission(Permission.READ, bytes("e/"), bytes("e0"));

    @AutoClose private final V3Server server = new V3Server();

    private enum Revocation {
        USER_DELETED(new AuthCommand.UserDelete("eve")),
        USER_REPLACED(
                new AuthCommand.UserDelete("eve"),
                new AuthCommand.UserAdd("eve", "aGFzaA==", false),
                new AuthCommand.UserGrantRole("eve", "reader")),
        PASSWORD_CHANGED(new AuthCommand.UserChangePassword("eve", "aGFzaA==")),
        ROLE_REVOKED(new AuthCommand.UserRevokeRole("eve", "reader")),
        ROLE_DELETED(new AuthCommand.RoleDelete("reader")),
        PERMISSION_REVOKED(
                new AuthCommand.RoleRevokePermission("reader", READ.key(), READ.rangeEnd())),
        WRITE_ONLY(
                new AuthCommand.RoleGrantPermission(
                        "reader", new Permission(Permission.WRITE, READ.key(), READ.rangeEnd())));

        final List<Command> commands;

        Revocation(Command... commands) {
            this.commands = List.of(commands);
        }
    }

    @BeforeEach
    void addUsers() {
        for (String user : List.of("root", "eve")) {
            AuthGrpc.newBlockingStub(server.channel)
                    .userAdd(
                            AuthUserAddRequest.newBuilder()
                                    .setName(user)
                                    .setPassword("pw")
                                    .build());
        }
        apply(new AuthCommand.UserGrantRole("root", "root"));
        apply(new AuthCommand.RoleAdd("reader"));
        apply(new AuthCommand.RoleGrantPermission("reader", READ));
        apply(new AuthCommand.UserGrantRole("eve", "reader"));
    }

    @ParameterizedTest
    @EnumSource
    void noLaterWriteIsDelivered(Revocation revocation) {
        apply(new AuthCommand.Enable());
        put("before");
        Metadata eve = login("eve");
        Iterator<LeaderResponse> leaders = observe(eve);
        assertEquals("before", leaders.next().getKv().getValue().toStringUtf8());
        try (WatchClient watch = watch(eve)) {
            revocation.commands.forEach(this::apply);
            put("after");

            assertRevoked(watch.awaitCloseStatus());
            assertFalse(watch.hasMessage());
            assertRevoked(assertThrows(StatusRuntimeException.class, leaders::next).getStatus());
        }
    }

    @Test
    void idleStreamsEnd() {
        apply(new AuthCommand.Enable());
        put("before");
        Metadata eve = login("eve");
        Iterator<LeaderResponse> leaders = observe(eve);
        leaders.next();
        try (WatchClient watch = watch(eve)) {
            apply(new AuthCommand.UserDelete("eve"));
            server.tick();

            assertRevoked(watch.awaitCloseStatus());
            assertRevoked(assertThrows(StatusRuntimeException.class, leaders::next).getStatus());
        }
    }

    @Test
    void logoutEndsOnlyTheStreamsOfItsToken() {
        apply(new AuthCommand.Enable());
        Metadata eve = login("eve");
        try (WatchClient watch = watch(eve);
                WatchClient other = watch(login("eve"))) {
            String token = eve.get(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER));
            apply(new AuthCommand.Logout("eve", token, 0, 0));
            server.tick();

            assertRevoked(watch.awaitCloseStatus());
            put("after");
            assertEquals(1, other.next().getEventsCount());
        }
    }

    @Test
    void anonymousWatchEndsWhenAuthIsEnabled() {
        try (WatchClient watch = watch(new Metadata())) {
            apply(new AuthCommand.Enable());
            put("after");

            assertRevoked(watch.awaitCloseStatus());
            assertFalse(watch.hasMessage());
        }
    }

    @Test
    void watchOutlivesItsTokenAndUnrelatedChanges() {
        apply(new AuthCommand.Enable());
        Metadata eve = login("eve");
        try (WatchClient watch = watch(eve)) {
            apply(new AuthCommand.RoleAdd("other"));
            apply(new AuthCommand.UserGrantRole("eve", "other"));
            apply(new AuthCommand.UserRevokeRole("eve", "other"));
            server.advanceClock(Duration.ofHours(1));
            var range = RangeRequest.newBuilder().setKey(TestRequests.bytes("e/k")).build();
            var expired =
                    assertThrows(
                            StatusRuntimeException.class,
                            () -> server.kv.withInterceptors(attach(eve)).range(range));
            assertEquals(Status.Code.UNAUTHENTICATED, expired.getStatus().getCode());

            put("after");
            assertEquals(1, watch.next().getEventsCount());
        }
    }

    @Test
    void snapshotEndsWhenItsUserIsNoLongerRoot() {
        for (int i = 0; i < 24; i++) {
            apply(new Command.Put(bytes("large" + i), new byte[1 << 20], 0));
        }
        apply(new AuthCommand.UserGrantRole("eve", "root"));
        apply(new AuthCommand.Enable());
        var chunks =
                server.maintenance
                        .withInterceptors(attach(login("eve")))
                        .snapshot(SnapshotRequest.getDefaultInstance());
        // Flow control keeps the sender in the middle of the snapshot.
        chunks.next();
        apply(new AuthCommand.UserRevokeRole("eve", "root"));

        var failure =
                assertThrows(StatusRuntimeException.class, () -> chunks.forEachRemaining(_ -> {}));
        assertEquals(Status.Code.PERMISSION_DENIED, failure.getStatus().getCode());
    }

    private void apply(Command command) {
        server.node.kv().propose(command, server.node.auth().state().root()).join();
    }

    private void put(String value) {
        apply(new Command.Put(bytes("e/k"), bytes(value), 0));
    }

    private static void assertRevoked(Status status) {
        assertEquals(Status.Code.UNAVAILABLE, status.getCode(), status::toString);
        assertEquals(GrpcStatuses.ACCESS_REVOKED.getDescription(), status.getDescription());
    }

    private WatchClient watch(Metadata headers) {
        var copy = new Metadata();
        copy.merge(headers);
        var client = new WatchClient(server.channel, copy, Integer.MAX_VALUE);
        client.createWatch("e/k");
        var response = client.next();
        assertTrue(response.getCreated() && !response.getCanceled(), response::toString);
        return client;
    }

    private Iterator<LeaderResponse> observe(Metadata headers) {
        return ElectionGrpc.newBlockingStub(server.channel)
                .withInterceptors(attach(headers))
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .observe(LeaderRequest.newBuilder().setName(TestRequests.bytes("e")).build());
    }

    private Metadata login(String user) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword("pw").build();
        var headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(server.channel).authenticate(request).getToken());
        return headers;
    }

    private static ClientInterceptor attach(Metadata headers) {
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }
}
