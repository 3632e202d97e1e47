package io.quorate.engine.state.auth;

import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Applies auth commands to the users, the roles, the enabled flag and the auth revision. Records
 * have the format of etcd's buckets {@code auth}, {@code authUsers} and {@code authRoles}. Auth
 * commands never change the store revision. The apply thread writes, and any thread may get the
 * current {@link #state}.
 */
public final class AuthStore {
    /** The value size that every storage plugin must support. */
    private static final int MAX_RECORD_BYTES = 8 << 20;

    private static final byte[] ENABLED_KEY = AuthRecordCodec.utf8("authEnabled");
    private static final byte[] REVISION_KEY = AuthRecordCodec.utf8("authRevision");
    private static final byte[] ENABLED_VALUE = {1};
    private static final byte[] DISABLED_VALUE = {0};
    private static final byte[] NO_PASSWORD = {};

    /**
     * The initial auth revision. etcd stores it before it starts serving, whereas this server
     * assumes it if no revision is stored.
     */
    private static final long FIRST_REVISION = 1;

    private final RevokedTokens revokedTokens;
    private volatile AuthState state;

    public AuthStore(ReadView view) {
        revokedTokens = new RevokedTokens(view);
        byte[] enabled = view.get(Keyspaces.AUTH, ENABLED_KEY);
        byte[] revision = view.get(Keyspaces.AUTH, REVISION_KEY);
        if (revision != null && revision.length != Long.BYTES) {
            throw RecordReader.malformedRecordException(Keyspaces.AUTH, "authRevision");
        }
        Map<String, User> users = new HashMap<>();
        forEachRecord(
                view,
                Keyspaces.AUTH_USERS,
                record -> {
                    User user = AuthRecordCodec.decodeUser(record);
                    users.put(user.name(), user);
                });
        Map<String, Role> roles = new HashMap<>();
        forEachRecord(
                view,
                Keyspaces.AUTH_ROLES,
                record -> {
                    Role role = AuthRecordCodec.decodeRole(record);
                    roles.put(role.name(), role);
                });
        state =
                new AuthState(
                        enabled != null && enabled.length == 1 && enabled[0] == ENABLED_VALUE[0],
                        revision == null ? FIRST_REVISION : ByteBuffer.wrap(revision).getLong(),
                        users,
                        roles);
    }

    private static void forEachRecord(ReadView view, Keyspace keyspace, Consumer<byte[]> reader) {
        try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
            while (cursor.next()) reader.accept(cursor.value());
        }
    }

    public AuthState state() {
        return state;
    }

    public RevokedTokens revokedTokens() {
        return revokedTokens;
    }

    /**
     * Applies an auth command.
     *
     * @param revision the store revision to put in the result
     * @param index the log index of the command
     * @param protocol selects the rules for grants
     * @throws EtcdException if the command is rejected, in which case nothing has changed
     */
    public Result apply(
            AuthCommand command,
            long revision,
            long index,
            ClusterProtocol protocol,
            WriteBatch batch) {
        AuthState current = state;
        switch (command) {
            case AuthCommand.Enable enable -> enable(batch);
            case AuthCommand.Disable disable -> disable(batch);
            case AuthCommand.UserAdd(var add) -> addUser(add, batch);
            case AuthCommand.UserDelete(var delete) -> deleteUser(delete.getName(), batch);
            case AuthCommand.UserChangePassword change -> changePassword(change.request(), batch);
            case AuthCommand.Logout logout -> revokedTokens.apply(logout, batch);
            case AuthCommand.UserGrantRole(var grant) ->
                    grantRole(grant.getUser(), grant.getRole(), protocol, batch);
            case AuthCommand.UserRevokeRole(var revoke) ->
                    revokeRole(revoke.getName(), revoke.getRole(), batch);
            case AuthCommand.RoleAdd(var add) -> addRole(add.getName(), batch);
            case AuthCommand.RoleDelete(var delete) -> deleteRole(delete.getRole(), batch);
            case AuthCommand.RoleGrantPermission grant -> grantPermission(grant, protocol, batch);
            case AuthCommand.RoleRevokePermission(var revoke) -> revokePermission(revoke, batch);
            case AuthCommand.Status status -> {
                return new Result.AuthStatus(revision, current.enabled(), current.revision());
            }
            case AuthCommand.Authenticate(String name, String prefix) -> {
                if (!current.enabled()) throw EtcdError.AUTH_NOT_ENABLED.exception();
                boolean hasPassword =
                        current.user(name).filter(user -> !user.noPassword()).isPresent();
                if (!hasPassword) throw EtcdError.AUTH_FAILED.exception();
                return new Result.Authenticated(revision, current.revision(), index);
            }
            case AuthCommand.ExternalLogin login -> {
                if (!current.enabled()) throw EtcdError.AUTH_NOT_ENABLED.exception();
                return new Result.Authenticated(revision, current.revision(), index);
            }
            case AuthCommand.UserGet(var get) -> {
                return new Result.Names(revision, requireExistingUser(get.getName()).roles());
            }
            case AuthCommand.UserList list -> {
                return new Result.Names(revision, current.userNames());
            }
            case AuthCommand.RoleGet(var get) -> {
                return new Result.Permissions(
                        revision,
                        AuthState.effectivePermissions(requireExistingRole(get.getRole())));
            }
            case AuthCommand.RoleList list -> {
                return new Result.Names(revision, current.roleNames());
            }
        }
        return new Result.Done(revision);
    }

    /** Enables auth. No user or role changes, so the auth revision stays the same. */
    private void enable(WriteBatch batch) {
        if (state.enabled()) return;
        requireRootUser();
        batch.put(Keyspaces.AUTH, ENABLED_KEY, ENABLED_VALUE);
        state = new AuthState(true, state.revision(), copyUsers(), copyRoles());
    }

    /** Checks the precondition for enabling auth: a user root with the role root. */
    public void requireRootUser() {
        User root = state.user(User.ROOT).orElseThrow(EtcdError.ROOT_USER_NOT_EXIST::exception);
        if (!root.isRoot()) throw EtcdError.ROOT_ROLE_NOT_EXIST.exception();
    }

    private void disable(WriteBatch batch) {
        if (!state.enabled()) return;
        batch.put(Keyspaces.AUTH, ENABLED_KEY, DISABLED_VALUE);
        publish(false, copyUsers(), copyRoles(), batch);
    }

    private void addUser(AuthUserAddRequest add, WriteBatch batch) {
        boolean noPassword = add.getOptions().getNoPassword();
        if (add.getName().isEmpty()) throw EtcdError.USER_EMPTY.exception();
        if (state.user(add.getName()).isPresent()) throw EtcdError.USER_EXISTS.exception();
        byte[] password = noPassword ? NO_PASSWORD : decodePassword(add.getHashedPassword());
        save(new User(add.getName(), password, List.of(), true, noPassword), batch);
    }

    private void deleteUser(String name, WriteBatch batch) {
        if (state.enabled() && name.equals(User.ROOT)) {
            throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
        }
        requireExistingUser(name);
        Map<String, User> users = copyUsers();
        users.remove(name);
        batch.delete(Keyspaces.AUTH_USERS, AuthRecordCodec.utf8(name));
        publish(state.enabled(), users, copyRoles(), batch);
    }

    private void changePassword(AuthUserChangePasswordRequest change, WriteBatch batch) {
        User user = requireExistingUser(change.getName());
        byte[] password =
                user.noPassword() ? NO_PASSWORD : decodePassword(change.getHashedPassword());
        save(user.withPassword(password), batch);
    }

    private static byte[] decodePassword(String base64Hash) {
        try {
            return Base64.getDecoder().decode(base64Hash);
        } catch (IllegalArgumentException notBase64) {
            throw EtcdError.NO_PASSWORD_USER.exception();
        }
    }

    /** Grants a role to a user. The role root can be granted even if it does not exist. */
    private void grantRole(String name, String role, ClusterProtocol protocol, WriteBatch batch) {
        User user = requireExistingUser(name);
        if (!role.equals(User.ROOT)) requireExistingRole(role);
        if (user.roles().contains(role)) return;
        List<String> roles = new ArrayList<>(user.roles());
        roles.add(role);
        roles.sort(AuthState.UTF8_ORDER);
        User updatedUser = user.withRoles(roles);
        checkRecordSize(AuthRecordCodec.encode(updatedUser), protocol);
        save(updatedUser, batch);
    }

    private void revokeRole(String name, String role, WriteBatch batch) {
        if (state.enabled() && name.equals(User.ROOT) && role.equals(User.ROOT)) {
            throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
        }
        User user = requireExistingUser(name);
        if (!user.roles().contains(role)) throw EtcdError.ROLE_NOT_GRANTED.exception();
        save(withoutRole(user, role), batch);
    }

    private static User withoutRole(User user, String role) {
        return user.withRoles(
                user.roles().stream().filter(existing -> !existing.equals(role)).toList());
    }

    private void addRole(String name, WriteBatch batch) {
        if (name.isEmpty()) throw EtcdError.ROLE_EMPTY.exception();
        if (state.role(name).isPresent()) throw EtcdError.ROLE_EXISTS.exception();
        save(new Role(name, List.of()), batch);
    }

    /** Deletes a role and revokes it from all users. */
    private void deleteRole(String name, WriteBatch batch) {
        if (state.enabled() && name.equals(User.ROOT)) {
            throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
        }
        requireExistingRole(name);
        Map<String, Role> roles = copyRoles();
        roles.remove(name);
        batch.delete(Keyspaces.AUTH_ROLES, AuthRecordCodec.utf8(name));
        Map<String, User> users = copyUsers();
        for (User user : state.users()) {
            if (!user.roles().contains(name)) continue;
            User changed = withoutRole(user, name);
            users.put(user.name(), changed);
            batch.put(
                    Keyspaces.AUTH_USERS,
                    AuthRecordCodec.utf8(user.name()),
                    AuthRecordCodec.encode(changed));
        }
        publish(state.enabled(), users, roles, batch);
    }

    /** Grants a permission to a role, replacing any existing permission for the same range. */
    private void grantPermission(
            AuthCommand.RoleGrantPermission grant, ClusterProtocol protocol, WriteBatch batch) {
        Permission newPermission =
                grant.permission().orElseThrow(EtcdError.PERMISSION_NOT_GIVEN::exception);
        if (!newPermission.hasValidRange()) throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
        Role role = requireExistingRole(grant.request().getName());
        List<Permission> permissions = new ArrayList<>(role.permissions());
        boolean replaced = false;
        for (int i = 0; i < permissions.size(); i++) {
            Permission existingPermission = permissions.get(i);
            if (existingPermission.hasRange(newPermission.key(), newPermission.rangeEnd())) {
                permissions.set(i, newPermission);
                replaced = true;
            }
            // etcd compares only with the first permission that has this key.
            if (protocol.isEtcdCompatible()
                    && Arrays.equals(existingPermission.key(), newPermission.key())) {
                break;
            }
        }
        if (!replaced) permissions.add(newPermission);
        permissions.sort(Comparator.comparing(Permission::key, Arrays::compareUnsigned));
        Role updatedRole = new Role(role.name(), List.copyOf(permissions));
        checkRecordSize(AuthRecordCodec.encode(updatedRole), protocol);
        save(updatedRole, batch);
    }

    /**
     * Rejects a user or role record that a grant would make larger than the size that every storage
     * plugin must support. Concurrent grants add up, so this cannot be checked before the proposal.
     * etcd has no such limit.
     */
    private static void checkRecordSize(byte[] record, ClusterProtocol protocol) {
        if (!protocol.isEtcdCompatible() && record.length > MAX_RECORD_BYTES) {
            throw EtcdError.TOO_MANY_GRANTS.exception();
        }
    }

    private void revokePermission(AuthRoleRevokePermissionRequest revoke, WriteBatch batch) {
        byte[] key = revoke.getKey().toByteArray();
        byte[] rangeEnd = revoke.getRangeEnd().toByteArray();
        Role role = requireExistingRole(revoke.getRole());
        List<Permission> remainingPermissions =
                role.permissions().stream()
                        .filter(existing -> !existing.hasRange(key, rangeEnd))
                        .toList();
        if (remainingPermissions.size() == role.permissions().size()) {
            throw EtcdError.PERMISSION_NOT_GRANTED.exception();
        }
        save(new Role(role.name(), remainingPermissions), batch);
    }

    private User requireExistingUser(String name) {
        return state.user(name).orElseThrow(EtcdError.USER_NOT_FOUND::exception);
    }

    private Role requireExistingRole(String name) {
        return state.role(name).orElseThrow(EtcdError.ROLE_NOT_FOUND::exception);
    }

    private void save(User user, WriteBatch batch) {
        Map<String, User> users = copyUsers();
        users.put(user.name(), user);
        batch.put(
                Keyspaces.AUTH_USERS,
                AuthRecordCodec.utf8(user.name()),
                AuthRecordCodec.encode(user));
        publish(state.enabled(), users, copyRoles(), batch);
    }

    private void save(Role role, WriteBatch batch) {
        Map<String, Role> roles = copyRoles();
        roles.put(role.name(), role);
        batch.put(
                Keyspaces.AUTH_ROLES,
                AuthRecordCodec.utf8(role.name()),
                AuthRecordCodec.encode(role));
        publish(state.enabled(), copyUsers(), roles, batch);
    }

    private void publish(
            boolean enabled, Map<String, User> users, Map<String, Role> roles, WriteBatch batch) {
        long revision = state.revision() + 1;
        batch.put(
                Keyspaces.AUTH,
                REVISION_KEY,
                ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
        state = new AuthState(enabled, revision, users, roles);
    }

    private Map<String, User> copyUsers() {
        Map<String, User> users = new HashMap<>();
        for (User user : state.users()) users.put(user.name(), user);
        return users;
    }

    private Map<String, Role> copyRoles() {
        return new HashMap<>(state.roles());
    }
}
