package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.settings.TokenConfig;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Permission;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;

/** Tests the sessions and permissions of external users, and calls to faulty plugins. */
class ExternalUsersTest {
    private static final Duration SESSION_TTL = Duration.ofMinutes(2);
    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);
    private static final TokenConfig JWT =
            new TokenConfig.Jwt("HS256", new byte[32], new byte[0], Duration.ofHours(1));
    private static final byte[] KEY = {'k'};
    private static final byte[] EMPTY = {};

    private final StateWriter state =
            StateWriter.open(
                    new MemoryStorageProvider()
                            .openState(TestStorageEnv.forDirectory(Path.of("unused"))));
    private final List<Credentials> calls = new CopyOnWriteArrayList<>();
    private volatile Instant now = Instant.ofEpochSecond(1_000_000);
    private volatile long nowNanos;
    private volatile Authenticator first = _ -> accept("alice");
    private volatile Authenticator second = _ -> accept("second");
    private AuthenticationPlugins plugins;
    private Authentication member;

    /** Applies the same log, and has no plugins. */
    private Authentication otherMember;

    @BeforeEach
    void enableAuth() {
        start(TokenConfig.DEFAULT, LONG_TIMEOUT);
        setProtocol(3);
        apply(new AuthCommand.UserAdd("root", "", false));
        apply(new AuthCommand.UserGrantRole("root", "root"));
        apply(new AuthCommand.RoleAdd("app"));
        var permission = new Permission(Permission.READWRITE, KEY, EMPTY);
        apply(new AuthCommand.RoleGrantPermission("app", permission));
        apply(new AuthCommand.Enable());
    }

    @AfterEach
    void closePlugins() {
        if (plugins != null) plugins.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sessionIsValidOnAllMembersAndEndsEvenIfInUse(boolean jwt) {
        if (jwt) start(JWT, LONG_TIMEOUT);
        String token = login();
        var alice = new Caller("first:alice", state.auth().revision(), List.of("app"));

        now = now.plus(SESSION_TTL).minusSeconds(1);
        assertEquals(alice, member.resolveCaller(token).join());
        assertEquals(alice, otherMember.resolveCaller(token).join());
        now = now.plusSeconds(1);
        assertFails(EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller(token)::join);
        assertFails(EtcdError.INVALID_AUTH_TOKEN, otherMember.resolveCaller(token)::join);
        assertEquals(1, calls.size(), "a member's own tokens are not shown to plugins");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void disablingAuthEndsSessions(boolean jwt) {
        if (jwt) start(JWT, LONG_TIMEOUT);
        String token = login();
        apply(new AuthCommand.Disable());
        assertFalse(member.isDelegated("alice"));
        apply(new AuthCommand.Enable());

        assertFails(
                jwt ? EtcdError.AUTH_OLD_REVISION : EtcdError.INVALID_AUTH_TOKEN,
                member.resolveCaller(token)::join);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void remainingSessionCountsDownForEachKindOfToken(boolean jwt) {
        if (jwt) start(JWT, LONG_TIMEOUT);
        String token = login();
        member.resolveCaller("bearer").join();
        now = now.plusMillis(1500);

        Duration expected = SESSION_TTL.minusMillis(1500);
        assertEquals(expected, member.remainingSession(token).join());
        assertEquals(expected, otherMember.remainingSession(token).join());
        assertEquals(expected, member.remainingSession("bearer").join());
    }

    @Test
    void jwtNamesNoLocalUser() {
        start(JWT, LONG_TIMEOUT);
        String claims =
                new String(Base64.getUrlDecoder().decode(login().split("\\.", -1)[1]), UTF_8);
        assertTrue(claims.contains("\"revision\":0,\"username\":\"\""), claims);
    }

    @Test
    void expiryOfTheCredentialsShortensTheSession() {
        Optional<Instant> expiry = Optional.of(now.plusSeconds(10));
        first = _ -> new Decision.Accept(new Identity("alice", Set.of("app"), expiry));
        String token = login();
        member.resolveCaller("bearer").join();
        now = expiry.orElseThrow();

        assertFails(EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller(token)::join);
        assertFails(EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller("bearer")::join);
        assertFails(EtcdError.AUTH_FAILED, this::login);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ROOT", "root "})
    void externalUserNamedRootHasOnlyItsOwnRoles(String spelling) {
        first = _ -> accept("root");
        assertFalse(member.isDelegated("root"));
        assertTrue(member.isDelegated(spelling));
        AuthCommand.ExternalLogin login = member.newExternalLoginCommand(spelling, "secret").join();
        String token =
                member.issueExternalToken(
                        login, (Result.Authenticated) apply(login, Caller.ANONYMOUS));
        Caller caller = member.resolveCaller(token).join();

        assertEquals(new Caller("first:root", state.auth().revision(), List.of("app")), caller);
        assertFails(EtcdError.PERMISSION_DENIED, () -> apply(new AuthCommand.UserList(), caller));
    }

    @Test
    void localUserOfTheSameNameIsUnrelated() {
        String token = login();
        for (String name : List.of("alice", "first:alice")) {
            assertTrue(member.isDelegated(name));
            apply(new AuthCommand.UserAdd(name, "", true));
            apply(new AuthCommand.UserGrantRole(name, "root"));
            assertFalse(member.isDelegated(name));
        }
        Caller alice = member.resolveCaller(token).join();

        apply(new Command.Put(KEY, KEY, 0), alice);
        apply(new AuthCommand.RoleGet("app"), alice);
        for (Command command :
                List.of(
                        new Command.DeleteRange(new byte[] {'x'}, EMPTY),
                        new AuthCommand.UserList(),
                        new AuthCommand.UserGet("first:alice"),
                        new AuthCommand.RoleGet("root"))) {
            assertFails(EtcdError.PERMISSION_DENIED, () -> apply(command, alice));
        }
    }

    @Test
    void cachedPermissionsAreNotSharedByName() {
        apply(new AuthCommand.UserAdd("u", "", true));
        apply(new AuthCommand.UserGrantRole("u", "app"));
        long revision = state.auth().revision();
        state.auth().requireRead(new Caller("u", revision), KEY, EMPTY);
        state.auth().requireRead(new Caller("u", revision, List.of("app")), KEY, EMPTY);

        assertFails(
                EtcdError.PERMISSION_DENIED,
                () ->
                        state.auth()
                                .requireRead(
                                        new Caller("u", revision, List.of("missing")), KEY, EMPTY));
    }

    @Test
    void changeToARoleAppliesToExistingSessions() {
        String token = login();
        Caller before = member.resolveCaller(token).join();
        apply(new AuthCommand.RoleDelete("app"));
        Caller after = member.resolveCaller(token).join();

        assertFails(
                EtcdError.AUTH_OLD_REVISION, () -> state.auth().requireRead(before, KEY, EMPTY));
        assertFails(EtcdError.PERMISSION_DENIED, () -> state.auth().requireRead(after, KEY, EMPTY));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void bearerTokenIsVerifiedOncePerSession(boolean jwt) {
        if (jwt) start(JWT, LONG_TIMEOUT);
        assertEquals("first:alice", member.resolveCaller("a.b.c").join().user());
        first = _ -> new Decision.Reject("revoked");
        assertEquals("first:alice", member.resolveCaller("a.b.c").join().user());

        now = now.plus(SESSION_TTL);
        assertFails(EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller("a.b.c")::join);
        assertFails(EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller("a.b.c")::join);
        assertEquals(2, calls.size());

        first = _ -> accept("alice");
        nowNanos += AuthenticationPlugins.DENIAL_NANOS;
        assertEquals("first:alice", member.resolveCaller("a.b.c").join().user());
    }

    @Test
    void deniedTokensDoNotDisplaceSessions() {
        member.resolveCaller("valid").join();
        first = _ -> new Decision.Reject("forged");
        for (int i = 0; i < 20; i++) {
            assertFails(
                    EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller(i + "x".repeat(1000))::join);
        }
        assertEquals("first:alice", member.resolveCaller("valid").join().user());
    }

    @Test
    void tokenCacheEvictsTheLeastRecentlyUsedEntries() {
        var cache = new TokenCache<Integer>(2500);
        cache.put("a", 1, 1000);
        cache.put("b", 2, 1000);
        assertEquals(1, cache.get("a"));
        cache.put("c", 3, 1000);

        assertEquals(null, cache.get("b"));
        assertEquals(1, cache.get("a"));
    }

    @Test
    void onlyAbstainingPassesCredentialsOn() {
        first = _ -> new Decision.Reject("no");
        assertFails(EtcdError.AUTH_FAILED, this::login);
        first = _ -> new Decision.Abstain();
        assertEquals("second:second", member.resolveCaller(login()).join().user());
        second = first;
        assertFails(EtcdError.AUTH_FAILED, this::login);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptyAndOversizedCredentialsReachNoPlugin(boolean jwt) {
        if (jwt) start(JWT, LONG_TIMEOUT);
        for (String text : List.of("", "x".repeat(Credentials.MAX_LENGTH + 1))) {
            assertFails(EtcdError.AUTH_FAILED, member.newExternalLoginCommand("u", text)::join);
            assertFails(EtcdError.AUTH_FAILED, member.newExternalLoginCommand(text, "p")::join);
            assertFails(EtcdError.INVALID_AUTH_TOKEN, member.resolveCaller(text)::join);
        }
        assertEquals(List.of(), calls);
    }

    @Test
    void faultyPluginDeniesTheRequest() {
        List<Authenticator> faults =
                List.of(
                        _ -> null,
                        _ -> new Decision.Accept(new Identity("root", Set.of())),
                        _ -> {
                            throw new IOException("down");
                        },
                        _ -> {
                            throw new NoClassDefFoundError("missing");
                        });
        for (Authenticator fault : faults) {
            first = fault;
            assertFails(EtcdError.AUTH_PLUGIN_FAILED, this::login);
            assertFails(
                    EtcdError.AUTH_PLUGIN_FAILED, member.resolveCaller("t" + calls.size())::join);
        }
        first = _ -> accept("alice");
        login();
    }

    @Test
    void hangingPluginTimesOut() {
        start(TokenConfig.DEFAULT, Duration.ofMillis(50));
        var release = new CompletableFuture<Decision>();
        first = _ -> release.join();
        try {
            assertFails(EtcdError.AUTH_PLUGIN_FAILED, this::login);
        } finally {
            release.complete(accept("late"));
        }
    }

    @Test
    void floodOfExternalLoginsIsBoundedAndDoesNotAffectLocalUsers() {
        var release = new CompletableFuture<Decision>();
        first = _ -> release.join();
        List<CompletableFuture<?>> pending = new ArrayList<>();
        try {
            for (int i = 0; i < AuthenticationPlugins.MAX_PENDING_CALLS; i++) {
                pending.add(member.newExternalLoginCommand("u" + i, "p"));
            }
            assertFails(EtcdError.OVERLOADED, this::login);
            assertTrue(calls.size() <= AuthenticationPlugins.MAX_CONCURRENT_CALLS);

            AuthCommand.Authenticate login = member.newLoginCommand("root");
            String token = member.issueToken(login, (Result.Authenticated) apply(login));
            assertEquals(state.auth().root(), member.resolveCaller(token).getNow(null));
        } finally {
            release.complete(accept("alice"));
        }
        pending.forEach(CompletableFuture::join);
        login();
    }

    @Test
    void externalUsersAreRejectedAtProtocolVersion0() {
        String token = login();
        setProtocol(0);

        assertFails(EtcdError.EXTERNAL_USERS_UNSUPPORTED, member.resolveCaller(token)::join);
        assertFails(EtcdError.EXTERNAL_USERS_UNSUPPORTED, member.resolveCaller("bearer")::join);
    }

    private void start(TokenConfig tokens, Duration timeout) {
        closePlugins();
        var authenticators = new LinkedHashMap<String, Authenticator>();
        authenticators.put(
                "first",
                credentials -> {
                    calls.add(credentials);
                    return first.authenticate(credentials);
                });
        authenticators.put("second", credentials -> second.authenticate(credentials));
        plugins =
                new AuthenticationPlugins(
                        authenticators, timeout, SESSION_TTL, 20_000, () -> now, () -> nowNanos);
        member = newMember(tokens);
        member.delegateTo(plugins);
        otherMember = newMember(tokens);
    }

    private Authentication newMember(TokenConfig tokens) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        var authentication =
                new Authentication(
                        state, tokens, 20_000, () -> nowNanos, () -> now, LONG_TIMEOUT, () -> done);
        authentication.runAndRecordSyncPoint(() -> done).join();
        return authentication;
    }

    private static Decision accept(String user) {
        return new Decision.Accept(new Identity(user, Set.of("app")));
    }

    private String login() {
        AuthCommand.ExternalLogin login = member.newExternalLoginCommand("alice", "secret").join();
        return member.issueExternalToken(
                login, (Result.Authenticated) apply(login, Caller.ANONYMOUS));
    }

    private void setProtocol(int version) {
        apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(version)));
    }

    private Result apply(Command command) {
        return apply(command, state.auth().root());
    }

    private Result apply(Command command, Caller caller) {
        long index = state.applied().index() + 1;
        Result result = state.apply(command, caller, new LogPosition(index, 1));
        for (Authentication authentication : List.of(member, otherMember)) {
            authentication.onApplied(command, result);
            authentication.onAppliedIndex(index);
        }
        return result;
    }

    private static void assertFails(EtcdError expected, Executable action) {
        Throwable thrown = assertThrows(RuntimeException.class, action);
        if (thrown instanceof CompletionException) thrown = thrown.getCause();
        assertEquals(expected, ((EtcdException) thrown).error());
    }
}
