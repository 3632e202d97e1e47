package io.quorate.engine.auth;

import static io.quorate.engine.settings.SecuritySettings.AUTH_TOKEN;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.TokenConfig;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** Tests token resolution with a fake clock. */
class AuthenticationTest {
    private static final long TTL_NANOS = Duration.ofMinutes(5).toNanos();
    private static final long MAX_TOKEN_BYTES = 20_000;
    private static final long MAX_WAIT_NANOS = Duration.ofSeconds(7).toNanos();
    private static final TokenConfig JWT =
            new TokenConfig.Jwt("HS256", new byte[32], new byte[0], Duration.ofHours(1));

    private final StateWriter state =
            StateWriter.open(
                    new MemoryStorageProvider()
                            .openState(TestStorageEnv.forDirectory(Path.of("unused"))));
    private long nowNanos = Long.MAX_VALUE - MAX_WAIT_NANOS / 2;
    private long index;

    /** The outcome of ReadIndex requests; incomplete while the member is partitioned. */
    private CompletableFuture<Void> readIndexResult = CompletableFuture.completedFuture(null);

    private Authentication authentication =
            newAuthentication(
                    new SimpleTokenProvider(
                            TTL_NANOS,
                            MAX_TOKEN_BYTES,
                            () -> nowNanos,
                            InstantSource.system(),
                            new Random(1)));

    private Authentication newAuthentication(TokenProvider tokens) {
        return new Authentication(
                state,
                tokens,
                () -> nowNanos,
                InstantSource.system(),
                MAX_WAIT_NANOS,
                () -> readIndexResult);
    }

    private void recordSyncPoint() {
        authentication.runAndRecordSyncPoint(() -> CompletableFuture.completedFuture(null)).join();
    }

    /** Applies a login that another member has served. */
    private String applyRemoteLogin(String user) {
        AuthCommand.Authenticate command = authentication.newLoginCommand(user);
        apply(command);
        return command.tokenPrefix() + "." + (index - 1);
    }

    private void useJwt() {
        authentication =
                newAuthentication(
                        TokenProvider.of(
                                JWT,
                                MAX_TOKEN_BYTES,
                                () -> nowNanos,
                                InstantSource.system(),
                                state::restoredAtMillis));
    }

    private Result apply(AuthCommand command) {
        LogPosition position = new LogPosition(++index, 1);
        Result result = state.apply(command, state.auth().root(), position);
        authentication.onApplied(command, result);
        authentication.onAppliedIndex(index);
        return result;
    }

    private void enableAuth() {
        apply(new AuthCommand.UserAdd("root", "", false));
        apply(new AuthCommand.UserGrantRole("root", "root"));
        apply(new AuthCommand.UserAdd("u", "", false));
        apply(new AuthCommand.Enable());
        recordSyncPoint();
    }

    private String login(String user) {
        AuthCommand.Authenticate command = authentication.newLoginCommand(user);
        return authentication.issueToken(command, (Result.Authenticated) apply(command));
    }

    private Caller resolveImmediately(String token) {
        CompletableFuture<Caller> caller = authentication.resolveCaller(token);
        assertTrue(caller.isDone());
        return caller.join();
    }

    private static void assertRejected(EtcdError error, CompletableFuture<Caller> caller) {
        assertTrue(caller.isDone());
        var thrown = assertThrows(CompletionException.class, caller::join);
        assertEquals(error, ((EtcdException) thrown.getCause()).error());
    }

    @ParameterizedTest
    @CsvSource({"simple,true", "simple,false", "jwt,true", "jwt,false"})
    void logoutOnAnyMemberRevokesOnlyItsToken(String type, boolean onThisMember) {
        if (type.equals("jwt")) useJwt();
        enableAuth();
        String otherToken = login("u");
        String token = login("u");
        BooleanSupplier isRevoked = authentication.revocationOf("u", token);
        var notifications = new AtomicInteger();
        authentication.tick();
        authentication.onChange(notifications::incrementAndGet);
        Authentication serving = authentication;
        if (!onThisMember) {
            TokenConfig config =
                    type.equals("jwt") ? JWT : new TokenConfig.Simple(Duration.ofMinutes(5));
            serving =
                    newAuthentication(
                            TokenProvider.of(
                                    config,
                                    MAX_TOKEN_BYTES,
                                    () -> nowNanos,
                                    InstantSource.system(),
                                    state::restoredAtMillis));
        }

        AuthCommand.Logout logout = serving.revokeLocally("u", token).orElseThrow();
        assertEquals(onThisMember, isRevoked.getAsBoolean());
        if (!onThisMember) apply(logout);

        authentication.tick();
        assertTrue(isRevoked.getAsBoolean());
        assertEquals(1, notifications.get());
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(token));
        assertEquals("u", resolveImmediately(otherToken).user());
        assertEquals("u", resolveImmediately(login("u")).user());
    }

    @Test
    void loginFloodEvictsOnlyIdleTokensOfThatUser() {
        enableAuth();
        String otherUsersToken = login("root");
        String idleToken = login("u");
        String activeToken = login("u");
        for (int i = 0; i < 1000; i++) {
            nowNanos++;
            assertEquals("u", resolveImmediately(login("u")).user());
            assertEquals("u", resolveImmediately(activeToken).user());
        }
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(idleToken));
        assertEquals("root", resolveImmediately(otherUsersToken).user());
    }

    @Test
    void forgedTokensDoNotDisplaceCallerOfPendingLogin() {
        enableAuth();
        CompletableFuture<Caller> farthest = authentication.resolveCaller("forged.2000000");
        for (int i = 1; i < Authentication.MAX_WAITERS; i++) {
            assertFalse(authentication.resolveCaller("forged.1000000").isDone());
        }
        AuthCommand.Authenticate login = authentication.newLoginCommand("u");
        var genuine = authentication.resolveCaller(login.tokenPrefix() + "." + index);
        assertRejected(EtcdError.OVERLOADED, farthest);
        apply(login);
        assertEquals("u", genuine.join().user());
    }

    @Test
    @Tag("SE-107")
    void tokensAreIgnoredWhileAuthIsDisabled() {
        assertEquals(Caller.ANONYMOUS, resolveImmediately("invalid"));
    }

    @Test
    @Tag("SE-100")
    @Tag("FL-78")
    void useExtendsTokenTtl() {
        enableAuth();
        String token = login("u");
        for (int i = 0; i < 3; i++) {
            nowNanos += TTL_NANOS;
            authentication.tick();
            assertEquals(new Caller("u", state.auth().revision()), resolveImmediately(token));
        }
        nowNanos += TTL_NANOS + 1;
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(token));
        authentication.tick();
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(token));
    }

    @Test
    @Tag("SE-100")
    void tokenSuffixIsIndexBeforeLogin() {
        enableAuth();
        long indexBeforeLogin = index;
        assertEquals("." + indexBeforeLogin, login("u").substring(16));
    }

    @Test
    @Tag("SE-101")
    void callerWaitsUntilLoginIsApplied() {
        enableAuth();
        readIndexResult = new CompletableFuture<>();
        AuthCommand.Authenticate command = authentication.newLoginCommand("u");
        var result = new Result.Authenticated(1, state.auth().revision(), index + 1);
        CompletableFuture<Caller> earlyCaller =
                authentication.resolveCaller(authentication.issueToken(command, result));
        CompletableFuture<Caller> forgedCaller = authentication.resolveCaller("abc." + index);
        CompletableFuture<Caller> farFutureCaller =
                authentication.resolveCaller("abc." + (Long.MAX_VALUE - 1));
        assertFalse(earlyCaller.isDone() || forgedCaller.isDone() || farFutureCaller.isDone());

        apply(command);
        assertEquals("u", earlyCaller.join().user());
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, forgedCaller);
        nowNanos += MAX_WAIT_NANOS - 1;
        authentication.tick();
        assertFalse(farFutureCaller.isDone());
        nowNanos++;
        authentication.tick();
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, farFutureCaller);
    }

    @Test
    void tokenFromBeforeRestoreIsRejectedOnceMemberHasCaughtUp() {
        enableAuth();
        readIndexResult = new CompletableFuture<>();
        CompletableFuture<Caller> stale = authentication.resolveCaller("abc.1000000");
        nowNanos += MAX_WAIT_NANOS / 2;
        authentication.tick();
        assertFalse(stale.isDone());
        // The ReadIndex request that has started says nothing about this later login.
        AuthCommand.Authenticate login = authentication.newLoginCommand("u");
        var later = authentication.resolveCaller(login.tokenPrefix() + "." + index);

        readIndexResult.complete(null);
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, stale);
        assertFalse(later.isDone());
        apply(login);
        assertEquals("u", later.join().user());
    }

    @Test
    @Tag("SE-110")
    void tokensAreInvalidatedByUserDeletionPasswordChangeAndAuthDisable() {
        enableAuth();
        String deletedUserToken = login("u");
        String rootToken = login("root");
        apply(new AuthCommand.UserDelete("u"));
        assertRejected(
                EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(deletedUserToken));
        resolveImmediately(rootToken);
        apply(new AuthCommand.UserChangePassword("root", ""));
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(rootToken));
        String tokenBeforeDisable = login("root");
        apply(new AuthCommand.Disable());
        apply(new AuthCommand.Enable());
        assertRejected(
                EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(tokenBeforeDisable));
        String tokenBeforeSnapshot = login("root");
        authentication.onSnapshotInstalled();
        assertRejected(
                EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(tokenBeforeSnapshot));
    }

    @Test
    void loginReplayedAfterRestartGivesNoToken() {
        enableAuth();
        authentication =
                newAuthentication(
                        new SimpleTokenProvider(
                                TTL_NANOS,
                                MAX_TOKEN_BYTES,
                                () -> nowNanos,
                                InstantSource.system(),
                                new Random(2)));
        String replayedToken = applyRemoteLogin("u");
        recordSyncPoint();
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(replayedToken));
        assertEquals("u", resolveImmediately(applyRemoteLogin("u")).user());
    }

    @Test
    void loginAppliedAfterPartitionLongerThanTtlGivesNoToken() {
        enableAuth();
        readIndexResult = new CompletableFuture<>();
        nowNanos += TTL_NANOS / 2;
        authentication.tick();
        nowNanos += TTL_NANOS / 2 + 1;
        String lateToken = applyRemoteLogin("u");
        readIndexResult.complete(null);
        authentication.tick();
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(lateToken));
        assertEquals("u", resolveImmediately(applyRemoteLogin("u")).user());
    }

    @Test
    void idleMemberAcceptsRemoteTokenForNineTenthsOfTtl() {
        enableAuth();
        for (int tick = 0; tick < 1234; tick++) {
            nowNanos += TTL_NANOS / 100;
            authentication.tick();
        }
        String token = applyRemoteLogin("u");
        nowNanos += TTL_NANOS / 10 * 9;
        assertEquals("u", resolveImmediately(token).user());
    }

    @Test
    void failedReadIndexIsNotASyncPoint() {
        enableAuth();
        readIndexResult = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        nowNanos += TTL_NANOS + 1;
        authentication.tick();
        assertRejected(
                EtcdError.INVALID_AUTH_TOKEN, authentication.resolveCaller(applyRemoteLogin("u")));
    }

    @Test
    void jwtIsRejectedOnceItsCredentialsChanged() {
        useJwt();
        enableAuth();
        var add = new AuthCommand.UserAdd("u", "", false);
        var delete = new AuthCommand.UserDelete("u");
        List<List<AuthCommand>> changes =
                List.of(
                        List.of(new AuthCommand.UserChangePassword("u", "")),
                        List.of(delete, add),
                        List.of(new AuthCommand.Disable(), new AuthCommand.Enable()),
                        List.of(delete));
        for (List<AuthCommand> change : changes) {
            String token = login("u");
            apply(new AuthCommand.UserChangePassword("root", ""));
            assertEquals(
                    "u",
                    resolveImmediately(token).user(),
                    "a change of another user must not matter");
            change.forEach(this::apply);
            assertRejected(EtcdError.AUTH_OLD_REVISION, authentication.resolveCaller(token));
        }
    }

    @Test
    void jwtFromBeforePasswordChangeStaysRejectedAfterSnapshotInstallAndRestart() {
        useJwt();
        enableAuth();
        String oldToken = login("u");
        apply(new AuthCommand.UserChangePassword("u", ""));
        String newToken = login("u");
        for (Runnable event :
                List.<Runnable>of(authentication::onSnapshotInstalled, this::useJwt)) {
            event.run();
            assertRejected(EtcdError.AUTH_OLD_REVISION, authentication.resolveCaller(oldToken));
            assertEquals("u", resolveImmediately(newToken).user());
        }
    }

    @Test
    void waitingCallersFailOnClose() {
        enableAuth();
        CompletableFuture<Caller> waitingCaller = authentication.resolveCaller("abc.99");
        authentication.close();
        assertRejected(EtcdError.STOPPED, waitingCaller);
        assertRejected(EtcdError.STOPPED, authentication.resolveCaller("abc.99"));
    }

    @Test
    @Tag("FL-76")
    void authTokenFlagIsParsedLikeEtcd() {
        assertEquals(
                TokenConfig.DEFAULT, TokenConfig.parse("simple", Duration.ZERO, Duration::parse));
        Duration minute = Duration.ofMinutes(1);
        assertEquals(
                new TokenConfig.Simple(minute),
                TokenConfig.parse("simple,a=b", minute, Duration::parse));
        assertEquals(new TokenConfig.None(), TokenConfig.parse("", minute, Duration::parse));
        for (String invalidValue :
                new String[] {
                    "other",
                    "simple,a",
                    "simple,a=b,a=c",
                    "simple,a=b=c",
                    "jwt",
                    "jwt,sign-method=none"
                }) {
            var thrown =
                    assertThrows(
                            ConfigException.class,
                            () ->
                                    Authentication.checkKeys(
                                            Configuration.DEFAULT
                                                    .with(AUTH_TOKEN, invalidValue)
                                                    .get(AUTH_TOKEN)));
            assertEquals("auth: invalid auth options", thrown.getMessage());
        }
    }
}
