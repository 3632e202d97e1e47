package io.quorate.engine.state.auth;

import static io.quorate.engine.state.auth.RevokedTokens.GRACE_SECONDS;
import static io.quorate.engine.state.auth.RevokedTokens.MAX_TOKENS;
import static io.quorate.engine.state.auth.RevokedTokens.MAX_TOKENS_PER_USER;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests logouts, and password changes by the user. */
class SelfServiceTest {
    @AutoClose private final StateMachineFixture fixture = new StateMachineFixture();

    @Test
    void revocationSurvivesARestartUntilALogoutAfterItsExpiry() {
        long authRevision = fixture.state.auth().revision();
        fixture.apply(new AuthCommand.Logout("u", "first", 100, 0));
        fixture.apply(new AuthCommand.Logout("v", "second", 101, 100 + GRACE_SECONDS));
        fixture.restart();
        assertTrue(fixture.state.revokedTokens().contains("first"));

        fixture.apply(new AuthCommand.Logout("v", "third", 9999, 101 + GRACE_SECONDS));
        assertFalse(fixture.state.revokedTokens().contains("first"));
        fixture.restart();
        assertFalse(fixture.state.revokedTokens().contains("first"));
        assertTrue(fixture.state.revokedTokens().contains("second"));
        assertEquals(authRevision, fixture.state.auth().revision());
    }

    @Test
    void userAtTheLimitBlocksNobodyElseAndRevivesNoToken() {
        for (int i = 0; i < MAX_TOKENS_PER_USER; i++) {
            fixture.apply(new AuthCommand.Logout("u", "u" + i, 100, 0));
        }
        fixture.restart();

        fixture.assertRejected(EtcdError.OVERLOADED, new AuthCommand.Logout("u", "more", 100, 0));
        fixture.apply(new AuthCommand.Logout("v", "other", 100, 0));
        assertTrue(fixture.state.revokedTokens().contains("u0"));
        fixture.apply(new AuthCommand.Logout("u", "later", 9999, 101 + GRACE_SECONDS));
    }

    @Test
    void allUsersTogetherHaveALimit() {
        var tokens = new RevokedTokens();
        for (int i = 0; i < MAX_TOKENS; i++) {
            tokens.add(new AuthCommand.Logout("u" + i, "t" + i, 100, 0));
        }
        assertThrows(
                EtcdException.class, () -> tokens.add(new AuthCommand.Logout("v", "t", 100, 0)));
    }

    @Test
    void ownerChangesOnlyTheOwnPasswordAndNeverUndoesAReset() {
        for (String user : List.of("root", "u")) {
            fixture.apply(new AuthCommand.UserAdd(user, "b2xk", false));
        }
        fixture.apply(new AuthCommand.UserGrantRole("root", "root"));
        fixture.apply(new AuthCommand.Enable());
        var change = new AuthCommand.UserChangePassword("u", "bmV3");
        var verified = new Caller("u", fixture.state.auth().revision());
        var external = new Caller("u", verified.authRevision(), List.of("app"));

        assertRejected(EtcdError.PERMISSION_DENIED, change, verified);
        assertRejected(EtcdError.PERMISSION_DENIED, change.asOwner(), external);
        assertRejected(
                EtcdError.PERMISSION_DENIED,
                new AuthCommand.UserChangePassword("root", "bmV3").asOwner(),
                verified);
        apply(new AuthCommand.UserChangePassword("u", "cmVzZXQ="), fixture.state.auth().root());
        assertRejected(EtcdError.AUTH_OLD_REVISION, change.asOwner(), verified);

        apply(change.asOwner(), new Caller("u", fixture.state.auth().revision()));
        assertEquals('n', fixture.state.auth().passwordHash("u")[0]);
    }

    private void apply(Command command, Caller caller) {
        fixture.state.apply(command, caller, fixture.nextPosition());
    }

    private void assertRejected(EtcdError error, Command command, Caller caller) {
        assertEquals(
                error, assertThrows(EtcdException.class, () -> apply(command, caller)).error());
    }
}
