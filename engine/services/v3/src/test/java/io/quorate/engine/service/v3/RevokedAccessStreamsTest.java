package io.quorate.engine.service.v3;

import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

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
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.settings.Configuration;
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

/** Tests that a watch or stream ends when its user loses access, and that the others go on. */
class RevokedAccessStreamsTest {
    private static final Permission READ =
            new Permission(Permission.READ, bytes("e/"), bytes("e0"));

    private static final Permission OTHER =
            new Permission(Permission.READ, bytes("o/"), bytes("o0"));
    private static final String DENIED =
            ": rpc error: code = PermissionDenied desc = etcdserver: permission denied";

    @AutoClose
    private final V3Server server =
            new V3Server(Configuration.DEFAULT.with(BCRYPT_COST, Passwords.MIN_COST));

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
        apply(new AuthCommand.RoleAdd("neighbor"));
        apply(new AuthCommand.RoleGrantPermission("neighbor", OTHER));
        apply(new AuthCommand.UserGrantRole("eve", "neighbor"));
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
            watch.expect("0 @2");
            assertFalse(watch.hasMessage());
            assertRevoked(assertThrows(StatusRuntimeException.class, leaders::next).getStatus());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ROLE_REVOKED", "ROLE_DELETED", "PERMISSION_REVOKED", "WRITE_ONLY"})
    void onlyTheWatchThatLostItsPermissionIsCanceled(Revocation revocation) {
        apply(new AuthCommand.Enable());
        try (WatchClient watch = watch(login("eve"))) {
            watch.createWatch("o/k");
            watch.expect("1 created @1");

            revocation.commands.forEach(this::apply);
            put("after");
            WatchResponse canceled = watch.next();
            assertEquals(
                    "0 canceled @" + canceled.getHeader().getRevision() + DENIED,
                    WatchClient.format(canceled));

            // The watch does not come back with a gap.
            apply(new AuthCommand.UserGrantRole("eve", "root"));
            put("later");
            put("o/k", "v");
            watch.expect("1 @4: PUT o/k=v 4");
        }
    }

    /** etcd's Go client panics if such a notification immediately follows a cancellation. */
    @Test
    void progressOfTheStreamIsPostponedAfterACancellation() {
        apply(new AuthCommand.Enable());
        try (WatchClient watch = watch(login("eve"))) {
            watch.createWatch("o/k");
            watch.expect("1 created @1");
            long start = System.nanoTime();
            apply(new AuthCommand.UserRevokeRole("eve", "reader"));
            watch.expect("0 canceled @1" + DENIED);

            watch.requestProgress();
            watch.expect("-1 @1");
            assertTrue(System.nanoTime() - start >= Duration.ofSeconds(1).toNanos());
        }
    }

    @Test
    void watchesResumeAfterACompactionWhenTheirStreamCloses() {
        apply(new AuthCommand.Enable());
        try (WatchClient watch = watch(login("eve"))) {
            watch.createWatch("o/k");
            watch.createWatch(WatchClient.keyRequest("o/future").setStartRevision(100));
            watch.expect("1 created @1", "2 created @1");
            for (int i = 0; i < 3; i++) put("unwatched", "v");
            server.kv
                    .withInterceptors(attach(login("root")))
                    .compact(CompactionRequest.newBuilder().setRevision(4).build());

            apply(new AuthCommand.UserChangePassword("eve", "aGFzaA=="));
            put("after");

            assertRevoked(watch.awaitCloseStatus());
            watch.expect("0 @4");
            assertTrue(watch.nextFormatted().matches("1 @[45]"));
            assertFalse(watch.hasMessage());
        }
    }

    @Test
    void slowClientResumesAtItsFirstUndeliveredEvent() {
        apply(new AuthCommand.Enable());
        try (var watch = new WatchClient(server.channel, login("eve"), 1)) {
            watch.createWatch("e/k");
            watch.expect("0 created @1");
            for (int i = 0; i < 40; i++) put("v".repeat(500_000));
            apply(new AuthCommand.UserChangePassword("eve", "aGFzaA=="));
            put("after");
            watch.request(Integer.MAX_VALUE);
            assertRevoked(watch.awaitCloseStatus());

            long revision = 1;
            WatchResponse response = watch.next();
            for (; response.getEventsCount() > 0; response = watch.next()) {
                for (Event event : response.getEventsList()) {
                    assertEquals(++revision, event.getKv().getModRevision());
                }
            }
            assertTrue(revision < 41, "flow control has held back events");
            assertEquals("0 @" + revision, WatchClient.format(response));
        }
    }

    /** A client never retries a rejected watch, whereas it logs in again for a new stream. */
    @Test
    void newWatchIsNotRejectedForATokenThatItsStreamHasOutlived() {
        apply(new AuthCommand.Enable());
        try (WatchClient watch = watch(login("eve"))) {
            apply(new AuthCommand.UserChangePassword("eve", "aGFzaA=="));
            watch.createWatch("o/k");

            assertRevoked(watch.awaitCloseStatus());
            watch.expect("0 @1");
            assertFalse(watch.hasMessage());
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
            watch.expect("0 @1");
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
        put("e/k", value);
    }

    private void put(String key, String value) {
        apply(new Command.Put(bytes(key), bytes(value), 0));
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
