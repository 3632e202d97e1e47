package io.quorate.engine.state.auth;

import static io.quorate.engine.state.Requests.bytes;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HexFormat;
import java.util.List;
import java.util.OptionalInt;

/** Tests user and role management, and permission checks. */
class AuthTest {
    private static final String PASSWORD_HASH = "aGFzaA==";
    private static final byte[] EMPTY_BYTES = {};

    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    private Result applyAsRoot(AuthCommand command) {
        return fixture.state.apply(command, fixture.state.auth().root(), fixture.nextPosition());
    }

    private void assertRejected(EtcdError error, Command command) {
        assertRejected(error, command, fixture.state.auth().root());
    }

    private void assertRejected(EtcdError error, Command command, Caller caller) {
        long authRevision = fixture.state.auth().revision();
        long revision = fixture.state.revision();
        EtcdException exception =
                assertThrows(
                        EtcdException.class,
                        () -> fixture.state.apply(command, caller, fixture.nextPosition()));
        assertEquals(error, exception.error());
        assertEquals(authRevision, fixture.state.auth().revision());
        assertEquals(revision, fixture.state.revision());
    }

    private Result applyAs(Caller caller, Command command) {
        return fixture.state.apply(command, caller, fixture.nextPosition());
    }

    private static AuthCommand.UserAdd userAdd(String name) {
        return new AuthCommand.UserAdd(name, PASSWORD_HASH, false);
    }

    private static AuthCommand grantPermission(String role, int type, String key, byte[] end) {
        return new AuthCommand.RoleGrantPermission(role, new Permission(type, bytes(key), end));
    }

    /**
     * Enables auth with root and a second user, who has a role of the same name. Returns that user
     * as a caller.
     */
    private Caller enableAuthWithUser(String name, AuthCommand... setup) {
        applyAsRoot(userAdd("root"));
        applyAsRoot(new AuthCommand.UserGrantRole("root", "root"));
        applyAsRoot(userAdd(name));
        applyAsRoot(new AuthCommand.RoleAdd(name));
        applyAsRoot(new AuthCommand.UserGrantRole(name, name));
        for (AuthCommand command : setup) applyAsRoot(command);
        applyAsRoot(new AuthCommand.Enable());
        return caller(name);
    }

    private Caller caller(String name) {
        return new Caller(name, fixture.state.auth().revision());
    }

    private List<String> queryNames(AuthCommand query) {
        return ((Result.Names) applyAsRoot(query)).names();
    }

    private static Command.Put put(String key) {
        return Requests.put(key, "v");
    }

    // ---- users and roles ----

    @Test
    void rejectsGrantThatMakesRoleRecordTooLarge() {
        fixture.apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(3)));
        String largeKey = "k".repeat(1 << 20);
        applyAsRoot(new AuthCommand.RoleAdd("r"));
        for (int i = 0; i < 7; i++) {
            applyAsRoot(grantPermission("r", Permission.READ, i + largeKey, EMPTY_BYTES));
        }
        AuthCommand lastGrant = grantPermission("r", Permission.READ, 7 + largeKey, EMPTY_BYTES);
        assertRejected(EtcdError.TOO_MANY_GRANTS, lastGrant);

        applyAsRoot(new AuthCommand.RoleRevokePermission("r", bytes(0 + largeKey), EMPTY_BYTES));
        applyAsRoot(lastGrant);
    }

    @Test
    void rejectsGrantThatMakesUserRecordTooLargeInNativeMode() {
        fixture.apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(0)));
        String firstRole = "a".repeat(4 << 20);
        String secondRole = "b".repeat(4 << 20);
        applyAsRoot(userAdd("u"));
        applyAsRoot(new AuthCommand.RoleAdd(firstRole));
        applyAsRoot(new AuthCommand.RoleAdd(secondRole));
        applyAsRoot(new AuthCommand.UserGrantRole("u", firstRole));
        applyAsRoot(new AuthCommand.UserGrantRole("u", secondRole));
        applyAsRoot(new AuthCommand.UserRevokeRole("u", secondRole));

        fixture.apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(3)));
        assertRejected(EtcdError.TOO_MANY_GRANTS, new AuthCommand.UserGrantRole("u", secondRole));
    }

    @Test
    @Tag("AU-05")
    @Tag("AU-07")
    @Tag("AU-08")
    @Tag("AU-09")
    @Tag("ER-29")
    @Tag("ER-30")
    @Tag("ER-31")
    void addsListsAndDeletesUsers() {
        assertRejected(EtcdError.USER_EMPTY, userAdd(""));
        applyAsRoot(userAdd("b"));
        applyAsRoot(userAdd("ä"));
        applyAsRoot(userAdd("a"));
        assertRejected(EtcdError.USER_EXISTS, userAdd("b"));
        assertEquals(List.of("a", "b", "ä"), queryNames(new AuthCommand.UserList()));
        assertEquals(List.of(), queryNames(new AuthCommand.UserGet("b")));
        applyAsRoot(new AuthCommand.UserDelete("b"));
        assertRejected(EtcdError.USER_NOT_FOUND, new AuthCommand.UserGet("b"));
        assertRejected(EtcdError.USER_NOT_FOUND, new AuthCommand.UserDelete("b"));
        assertRejected(
                EtcdError.USER_NOT_FOUND, new AuthCommand.UserChangePassword("b", PASSWORD_HASH));
    }

    @Test
    @Tag("AU-11")
    @Tag("AU-12")
    @Tag("AU-13")
    @Tag("AU-15")
    @Tag("ER-32")
    @Tag("ER-33")
    @Tag("ER-34")
    @Tag("ER-38")
    void grantsRevokesAndDeletesRoles() {
        applyAsRoot(userAdd("u"));
        assertRejected(EtcdError.ROLE_EMPTY, new AuthCommand.RoleAdd(""));
        assertRejected(EtcdError.ROLE_NOT_FOUND, new AuthCommand.UserGrantRole("u", "r"));
        for (String role : List.of("r", "q")) {
            applyAsRoot(new AuthCommand.RoleAdd(role));
            applyAsRoot(new AuthCommand.UserGrantRole("u", role));
        }
        assertRejected(EtcdError.ROLE_EXISTS, new AuthCommand.RoleAdd("r"));
        assertRejected(EtcdError.USER_NOT_FOUND, new AuthCommand.UserGrantRole("x", "r"));
        assertEquals(List.of("q", "r"), queryNames(new AuthCommand.UserGet("u")));
        assertEquals(List.of("q", "r"), queryNames(new AuthCommand.RoleList()));

        long authRevisionBefore = fixture.state.auth().revision();
        applyAsRoot(new AuthCommand.UserGrantRole("u", "r"));
        assertEquals(
                authRevisionBefore,
                fixture.state.auth().revision(),
                "a repeated grant must not change the auth revision");

        applyAsRoot(new AuthCommand.UserRevokeRole("u", "q"));
        assertRejected(EtcdError.ROLE_NOT_GRANTED, new AuthCommand.UserRevokeRole("u", "q"));
        applyAsRoot(new AuthCommand.RoleDelete("r"));
        assertEquals(
                List.of(),
                queryNames(new AuthCommand.UserGet("u")),
                "a deleted role must be revoked from all users");
        assertRejected(EtcdError.ROLE_NOT_FOUND, new AuthCommand.RoleGet("r"));
        assertRejected(EtcdError.ROLE_NOT_FOUND, new AuthCommand.RoleDelete("r"));
        // The role root can be granted even if it does not exist.
        applyAsRoot(new AuthCommand.UserGrantRole("u", "root"));
        assertEquals(List.of("root"), queryNames(new AuthCommand.UserGet("u")));
    }

    @Test
    @Tag("AU-14")
    @Tag("AU-16")
    @Tag("AU-17")
    @Tag("AU-18")
    @Tag("ER-36")
    @Tag("ER-39")
    void permissionsAreSortedReplacedAndRevoked() {
        applyAsRoot(new AuthCommand.RoleAdd("r"));
        assertRejected(
                EtcdError.PERMISSION_NOT_GIVEN,
                new AuthCommand.RoleGrantPermission(
                        AuthRoleGrantPermissionRequest.newBuilder().setName("r").build()));
        assertRejected(
                EtcdError.ROLE_NOT_FOUND, grantPermission("x", Permission.READ, "a", EMPTY_BYTES));
        assertRejected(
                EtcdError.INVALID_AUTH_MANAGEMENT,
                grantPermission("r", Permission.READ, "", EMPTY_BYTES));
        assertRejected(
                EtcdError.INVALID_AUTH_MANAGEMENT,
                grantPermission("r", Permission.READ, "b", bytes("b")));
        applyAsRoot(grantPermission("r", Permission.READ, "k", new byte[1]));
        applyAsRoot(grantPermission("r", Permission.READ, "a", bytes("c")));
        applyAsRoot(grantPermission("r", Permission.WRITE, "a", EMPTY_BYTES));
        applyAsRoot(grantPermission("r", Permission.READWRITE, "a", EMPTY_BYTES));
        assertEquals(
                List.of(
                        new Permission(Permission.READ, bytes("a"), bytes("c")),
                        new Permission(Permission.READWRITE, bytes("a"), EMPTY_BYTES),
                        new Permission(Permission.READ, bytes("k"), new byte[1])),
                ((Result.Permissions) applyAsRoot(new AuthCommand.RoleGet("r"))).permissions());

        AuthCommand revoke = new AuthCommand.RoleRevokePermission("r", bytes("a"), bytes("c"));
        applyAsRoot(revoke);
        assertRejected(EtcdError.PERMISSION_NOT_GRANTED, revoke);
        assertRejected(
                EtcdError.ROLE_NOT_FOUND,
                new AuthCommand.RoleRevokePermission("x", bytes("a"), bytes("c")));
    }

    // ---- enabling and disabling ----

    @Test
    @Tag("AU-01")
    @Tag("AU-02")
    @Tag("AU-03")
    @Tag("SE-90")
    @Tag("SE-110")
    @Tag("ER-27")
    @Tag("ER-28")
    void enablingAuthRequiresRootUserWithRootRole() {
        assertRejected(EtcdError.ROOT_USER_NOT_EXIST, new AuthCommand.Enable());
        applyAsRoot(userAdd("root"));
        assertRejected(EtcdError.ROOT_ROLE_NOT_EXIST, new AuthCommand.Enable());
        applyAsRoot(new AuthCommand.UserGrantRole("root", "root"));
        long revision = fixture.state.auth().revision();
        applyAsRoot(new AuthCommand.Enable());
        applyAsRoot(new AuthCommand.Enable());
        assertEquals(
                new Result.AuthStatus(1, true, revision),
                applyAs(Caller.ANONYMOUS, new AuthCommand.Status()));
        applyAsRoot(new AuthCommand.Disable());
        applyAsRoot(new AuthCommand.Disable());
        assertEquals(
                new Result.AuthStatus(1, false, revision + 1),
                applyAsRoot(new AuthCommand.Status()));
    }

    @Test
    @Tag("ER-42")
    @Tag("AU-09")
    @Tag("AU-12")
    @Tag("AU-15")
    void rootCannotBeRemovedWhileAuthIsEnabled() {
        enableAuthWithUser("u");
        assertRejected(EtcdError.INVALID_AUTH_MANAGEMENT, new AuthCommand.UserDelete("root"));
        assertRejected(EtcdError.INVALID_AUTH_MANAGEMENT, new AuthCommand.RoleDelete("root"));
        assertRejected(
                EtcdError.INVALID_AUTH_MANAGEMENT, new AuthCommand.UserRevokeRole("root", "root"));
    }

    @Test
    @Tag("AU-04")
    @Tag("AU-06")
    @Tag("ER-35")
    @Tag("ER-40")
    @Tag("ER-66")
    void authenticatesOnlyUsersWithPassword() {
        assertRejected(EtcdError.AUTH_NOT_ENABLED, new AuthCommand.Authenticate("u", "abc"));
        assertPasswordLookupFails(EtcdError.AUTH_NOT_ENABLED, "u");
        enableAuthWithUser("u", new AuthCommand.UserAdd("nobody", "", true));
        assertRejected(EtcdError.AUTH_FAILED, new AuthCommand.Authenticate("x", "abc"));
        assertRejected(EtcdError.AUTH_FAILED, new AuthCommand.Authenticate("nobody", "abc"));
        assertPasswordLookupFails(EtcdError.AUTH_FAILED, "x");
        assertPasswordLookupFails(EtcdError.NO_PASSWORD_USER, "nobody");
        assertArrayEquals(bytes("hash"), fixture.state.auth().passwordHash("u"));

        var result =
                (Result.Authenticated)
                        applyAs(Caller.ANONYMOUS, new AuthCommand.Authenticate("u", "abc"));
        assertEquals(fixture.state.applied().index(), result.index());
        assertEquals(fixture.state.auth().revision(), result.authRevision());

        applyAsRoot(new AuthCommand.UserChangePassword("u", "bmV3"));
        assertArrayEquals(bytes("new"), fixture.state.auth().passwordHash("u"));
        assertRejected(
                EtcdError.NO_PASSWORD_USER, new AuthCommand.UserChangePassword("u", "not base64"));
    }

    private void assertPasswordLookupFails(EtcdError error, String user) {
        var thrown =
                assertThrows(EtcdException.class, () -> fixture.state.auth().passwordHash(user));
        assertEquals(error, thrown.error());
    }

    // ---- permission checks ----

    @Test
    @Tag("SE-107")
    void allowsAnyCallerWhileAuthIsDisabled() {
        applyAs(new Caller("unknown-user", 77), put("a"));
        applyAs(Caller.ANONYMOUS, put("a"));
    }

    @Test
    @Tag("SE-91")
    @Tag("SE-92")
    @Tag("SE-94")
    @Tag("SE-99")
    @Tag("ER-37")
    @Tag("ER-43")
    void rejectsUnknownStaleOrUnauthorizedCaller() {
        Caller user =
                enableAuthWithUser(
                        "u", grantPermission("u", Permission.READWRITE, "a", bytes("c")));
        applyAs(user, put("a"));
        applyAs(user, put("bzz"));
        assertRejected(EtcdError.PERMISSION_DENIED, put("c"), user);
        assertRejected(EtcdError.USER_EMPTY, put("a"), Caller.ANONYMOUS);
        assertRejected(EtcdError.PERMISSION_DENIED, put("a"), caller("x"));
        applyAs(fixture.state.auth().root(), put("z"));

        assertRejected(EtcdError.PERMISSION_DENIED, userAdd("v"), user);
        assertRejected(EtcdError.USER_EMPTY, userAdd("v"), Caller.ANONYMOUS);
        assertRejected(EtcdError.USER_NOT_FOUND, userAdd("v"), caller("x"));
        Caller root = fixture.state.auth().root();
        applyAsRoot(userAdd("v"));
        assertRejected(EtcdError.AUTH_OLD_REVISION, put("a"), user);
        applyAs(caller("u"), put("a"));
        assertRejected(EtcdError.AUTH_OLD_REVISION, put("z"), root);
        applyAs(root, new AuthCommand.UserDelete("v"));
    }

    @Test
    @Tag("AU-07")
    @Tag("AU-14")
    void usersCanReadOnlyTheirOwnUserAndRoles() {
        Caller user = enableAuthWithUser("u", userAdd("v"), new AuthCommand.RoleAdd("r"));
        assertEquals(
                List.of("u"), ((Result.Names) applyAs(user, new AuthCommand.UserGet("u"))).names());
        applyAs(user, new AuthCommand.RoleGet("u"));
        assertRejected(EtcdError.PERMISSION_DENIED, new AuthCommand.UserGet("v"), user);
        assertRejected(EtcdError.PERMISSION_DENIED, new AuthCommand.RoleGet("r"), user);
        assertRejected(EtcdError.PERMISSION_DENIED, new AuthCommand.UserList(), user);
        assertRejected(EtcdError.PERMISSION_DENIED, new AuthCommand.RoleList(), user);
    }

    @Test
    @Tag("AU-14")
    void rootRoleReportsFullAccess() {
        applyAsRoot(new AuthCommand.RoleAdd("root"));
        assertEquals(
                List.of(new Permission(Permission.READWRITE, EMPTY_BYTES, new byte[1])),
                ((Result.Permissions) applyAsRoot(new AuthCommand.RoleGet("root"))).permissions());
    }

    @Test
    @Tag("SE-95")
    void adjacentPermissionsAreMerged() {
        Caller user =
                enableAuthWithUser(
                        "u",
                        grantPermission("u", Permission.READ, "a", bytes("c")),
                        grantPermission("u", Permission.READ, "c", bytes("e")),
                        grantPermission("u", Permission.READ, "f", EMPTY_BYTES),
                        grantPermission("u", Permission.READ, "x", new byte[1]));
        assertReadPermission(user, true, "a", bytes("e"));
        assertReadPermission(user, true, "b", bytes("d"));
        assertReadPermission(user, true, "d", EMPTY_BYTES);
        assertReadPermission(user, false, "e", EMPTY_BYTES);
        assertReadPermission(user, false, "a", bytes("f"));
        assertReadPermission(user, true, "f", EMPTY_BYTES);
        assertReadPermission(user, true, "f", bytes("f\0"));
        assertReadPermission(user, false, "f", bytes("f\0\0"));
        assertReadPermission(user, false, "a", new byte[1]);
        assertReadPermission(user, true, "x", new byte[1]);
        assertReadPermission(user, true, "zz", new byte[1]);
        assertReadPermission(user, false, "w", new byte[1]);
        assertReadPermission(user, false, "0", EMPTY_BYTES);
    }

    private void assertReadPermission(
            Caller caller, boolean expectAllowed, String key, byte[] end) {
        try {
            fixture.state.auth().requireRead(caller, bytes(key), end);
            assertTrue(expectAllowed, key);
        } catch (EtcdException exception) {
            assertEquals(EtcdError.PERMISSION_DENIED, exception.error());
            assertFalse(expectAllowed, key);
        }
    }

    @Test
    @Tag("SE-96")
    void writePermissionDoesNotImplyReadPermission() {
        Caller user =
                enableAuthWithUser(
                        "u",
                        grantPermission("u", Permission.WRITE, "w", EMPTY_BYTES),
                        grantPermission("u", Permission.READ, "r", EMPTY_BYTES),
                        grantPermission("u", 7, "n", EMPTY_BYTES));
        applyAs(user, put("w"));
        assertRejected(EtcdError.PERMISSION_DENIED, put("r"), user);
        assertRejected(EtcdError.PERMISSION_DENIED, put("n"), user);
        assertRejected(
                EtcdError.PERMISSION_DENIED,
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("w"))
                                .setValue(ByteString.copyFromUtf8("v"))
                                .setPrevKv(true)
                                .build()),
                user);
        applyAs(user, Requests.delete("w"));
        assertRejected(
                EtcdError.PERMISSION_DENIED,
                new Command.DeleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("w"))
                                .setPrevKv(true)
                                .build()),
                user);
        assertRejected(EtcdError.PERMISSION_DENIED, Requests.delete("w", "x"), user);
        assertReadPermission(user, false, "w", EMPTY_BYTES);
        assertReadPermission(user, true, "r", EMPTY_BYTES);
        assertReadPermission(user, false, "n", EMPTY_BYTES);
    }

    @Test
    @Tag("SE-97")
    @Tag("TX-26")
    void txnRequiresPermissionForAllComparesAndBranches() {
        Caller user =
                enableAuthWithUser(
                        "u", grantPermission("u", Permission.READWRITE, "a", EMPTY_BYTES));
        Command.Op allowedOp = put("a");
        Command.Op deniedOp = put("b");
        Command.Txn nestedTxn = Requests.txn(List.of(), List.of(), List.of(deniedOp));
        applyAs(user, Requests.txn(List.of(), List.of(allowedOp), List.of()));
        // The branch that is not taken is checked too.
        assertRejected(
                EtcdError.PERMISSION_DENIED,
                Requests.txn(List.of(), List.of(allowedOp), List.of(deniedOp)),
                user);
        assertRejected(
                EtcdError.PERMISSION_DENIED,
                Requests.txn(List.of(), List.of(nestedTxn), List.of()),
                user);
        assertRejected(
                EtcdError.PERMISSION_DENIED,
                Requests.txn(
                        List.of(Requests.compare("b", CompareTarget.MOD, CompareResult.EQUAL, 0)),
                        List.of(allowedOp),
                        List.of()),
                user);
        Command.Txn readOnlyTxn =
                Requests.txn(
                        List.of(), List.of(Requests.op(RangeQuery.single(bytes("b")))), List.of());
        assertEquals(
                EtcdError.PERMISSION_DENIED,
                assertThrows(
                                EtcdException.class,
                                () -> fixture.state.requirePermission(user, readOnlyTxn))
                        .error());
    }

    @Test
    @Tag("SE-98")
    void leaseRequiresWritePermissionOnAllAttachedKeys() {
        Caller user =
                enableAuthWithUser("u", grantPermission("u", Permission.WRITE, "a", bytes("b")));
        Caller root = fixture.state.auth().root();
        applyAs(user, new Command.LeaseGrant(5, 60));
        applyAs(user, new Command.Put(bytes("a"), bytes("v"), 5));
        applyAs(root, new Command.Put(bytes("z"), bytes("v"), 5));
        assertRejected(
                EtcdError.PERMISSION_DENIED, new Command.Put(bytes("ab"), bytes("v"), 5), user);
        assertRejected(EtcdError.PERMISSION_DENIED, new Command.LeaseRevoke(5), user);
        assertRejected(EtcdError.USER_EMPTY, new Command.LeaseRevoke(5), Caller.ANONYMOUS);
        // The server expires leases as root, which must work even with a stale auth revision.
        applyAsRoot(userAdd("v"));
        applyAs(root, new Command.LeaseRevoke(5));
        assertEquals("", fixture.content(0));
    }

    @Test
    void recheckAfterReadRejectsStaleAuthRevision() {
        Caller user =
                enableAuthWithUser("u", grantPermission("u", Permission.READ, "a", EMPTY_BYTES));
        fixture.state.auth().requireCurrentRevision(user);
        fixture.state.auth().requireCurrentRevision(Caller.ANONYMOUS);
        applyAsRoot(userAdd("v"));
        assertEquals(
                EtcdError.AUTH_OLD_REVISION,
                assertThrows(
                                EtcdException.class,
                                () -> fixture.state.auth().requireCurrentRevision(user))
                        .error());
    }

    // ---- persistence ----

    @Test
    @Tag("SE-109")
    @Tag("DD-05")
    void authStateSurvivesRestartInEtcdFormat() {
        enableAuthWithUser(
                "u",
                grantPermission("u", Permission.READWRITE, "a", bytes("c")),
                grantPermission("u", Permission.READ, "k", EMPTY_BYTES),
                new AuthCommand.UserAdd("n", "", true));
        AuthState before = fixture.state.auth();
        fixture.restart();
        AuthState after = fixture.state.auth();
        assertEquals(before.revision(), after.revision());
        assertTrue(after.enabled());
        assertEquals(List.of("n", "root", "u"), after.userNames());
        assertEquals(before.role("u"), after.role("u"));
        assertReadPermission(caller("u"), true, "a", bytes("c"));
        assertEquals(
                "6e=0a016e22020801 726f6f74=0a04726f6f7412046861736"
                        + "81a04726f6f742200 75=0a0175120468617368"
                        + "1a01752200",
                dumpKeyspace(Keyspaces.AUTH_USERS));
        assertEquals(
                "75=0a0175120808021201611a016312031201" + "6b", dumpKeyspace(Keyspaces.AUTH_ROLES));
        assertEquals(
                "61757468456e61626c6564=01 617574685265766973696f6e=0000000000000009",
                dumpKeyspace(Keyspaces.AUTH));
    }

    private String dumpKeyspace(Keyspace keyspace) {
        StringBuilder dump = new StringBuilder();
        HexFormat hex = HexFormat.of();
        try (ReadView view = fixture.state.storage().view();
                Cursor cursor = view.cursor(keyspace, null, null, false)) {
            while (cursor.next()) {
                dump.append(dump.isEmpty() ? "" : " ")
                        .append(hex.formatHex(cursor.key()))
                        .append('=')
                        .append(hex.formatHex(cursor.value()));
            }
        }
        return dump.toString();
    }

    @Test
    void rejectsRecordsWithUnknownOrMalformedFields() {
        HexFormat hex = HexFormat.of();
        User user = AuthRecordCodec.decodeUser(hex.parseHex("0a0175"));
        assertFalse(user.hasOptions(), "old etcd versions wrote no options");
        assertArrayEquals(hex.parseHex("0a0175"), AuthRecordCodec.encode(user));
        for (String record : List.of("0a0275", "2a0175", "0801", "0a", "ff", "22021001")) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> AuthRecordCodec.decodeUser(hex.parseHex(record)),
                    record);
        }
        for (String record : List.of("0a0275", "1a0175", "12022001", "120208")) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> AuthRecordCodec.decodeRole(hex.parseHex(record)),
                    record);
        }
    }
}
