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
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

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
        assertTrue(isRevoked("u", "first", 100));

        fixture.apply(new AuthCommand.Logout("v", "third", 9999, 101 + GRACE_SECONDS));
        assertFalse(isRevoked("u", "first", 100));
        fixture.restart();
        assertFalse(isRevoked("u", "first", 100));
        assertTrue(isRevoked("v", "second", 101));
        assertEquals(authRevision, fixture.state.auth().revision());
    }

    @Test
    void logoutsBeyondTheLimitStayRevokedAndSpareNewerTokensAndOtherUsers() {
        int count = 4 * MAX_TOKENS_PER_USER;
        for (int i = 1; i <= count; i++) {
            // The tokens are not logged out in the order of their expiry.
            fixture.apply(new AuthCommand.Logout("u", "u" + i, i * 7L % count + 1, 0));
        }
        fixture.restart();

        for (int i = 1; i <= count; i++) assertTrue(isRevoked("u", "u" + i, i * 7L % count + 1));
        assertTrue(isRevoked("u", "old", 1));
        assertFalse(isRevoked("u", "simple", 0));
        assertFalse(isRevoked("u", "new", count + 1));
        assertFalse(isRevoked("v", "old", 1));
        assertTrue(authRecordCount() <= MAX_TOKENS_PER_USER + 2);
    }

    @Test
    void beyondTheLimitOfAllUsersEachAddsThreeRecords() {
        for (int i = 0; i < MAX_TOKENS; i++) {
            fixture.apply(new AuthCommand.Logout("u" + i, "t" + i, 100, 0));
        }
        int atTheLimit = authRecordCount();
        for (int i = 1; i <= 100; i++) fixture.apply(new AuthCommand.Logout("v", "v" + i, i, 0));

        for (int i = 1; i <= 100; i++) assertTrue(isRevoked("v", "v" + i, i));
        assertTrue(isRevoked("u0", "t0", 100));
        assertTrue(authRecordCount() <= atTheLimit + 3);
    }

    private boolean isRevoked(String user, String tokenId, long expiry) {
        return fixture.state.revokedTokens().contains(user, tokenId, expiry);
    }

    private int authRecordCount() {
        fixture.state.commit(StateStore.Durability.LAZY).join();
        int count = 0;
        try (ReadView view = fixture.state.storage().view();
                Cursor cursor = view.cursor(Keyspaces.AUTH, null, null, false)) {
            while (cursor.next()) count++;
        }
        return count;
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
