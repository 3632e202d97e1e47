package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.HeapSize;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An immutable snapshot of the users and roles, with the permission checks based on them.
 * Thread-safe.
 *
 * <p>The {@code require} methods throw an {@link EtcdException} if the check fails. Permission
 * checks always pass while auth is disabled.
 */
public final class AuthState {
    /** Orders names by their UTF-8 bytes, as in etcd's buckets. */
    static final Comparator<String> UTF8_ORDER =
            Comparator.comparing(AuthRecordCodec::utf8, Arrays::compareUnsigned);

    private static final byte[] NO_RANGE_END = {};
    private static final List<Permission> FULL_ACCESS =
            List.of(new Permission(Permission.READWRITE, new byte[0], new byte[] {0}));

    private static final Role ROOT_ROLE = new Role(User.ROOT, FULL_ACCESS);
    private static final Role UNKNOWN_ROLE = new Role("", List.of());

    /** Whether authentication is enabled. */
    private final boolean enabled;

    private final long revision;
    private final Map<String, User> users;
    private final Map<String, Role> roles;
    private final long memoryBytes;

    AuthState(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = Map.copyOf(users);
        this.roles = Map.copyOf(roles);
        this.memoryBytes =
                users.values().stream().mapToLong(User::memoryBytes).sum()
                        + roles.values().stream().mapToLong(Role::memoryBytes).sum();
    }

    /** Returns an upper bound on the heap used by the users and roles, in bytes. */
    public long memoryBytes() {
        return memoryBytes;
    }

    /** Returns an upper bound on the heap used by a name and a reference to it. */
    static long memoryBytes(String name) {
        return 32 + HeapSize.ofArray((long) Character.BYTES * name.length());
    }

    public boolean enabled() {
        return enabled;
    }

    /**
     * Returns the auth revision, which starts at 1 and increases with each change to users or
     * roles.
     */
    public long revision() {
        return revision;
    }

    /**
     * Returns the caller for the server's own requests: the user root, or the anonymous caller
     * while auth is disabled.
     */
    public Caller root() {
        return enabled ? new Caller(User.ROOT, revision) : Caller.ANONYMOUS;
    }

    /**
     * Returns the bcrypt hash against which a user's password is verified.
     *
     * @throws EtcdException if auth is disabled, or the user does not exist or has no password
     */
    public byte[] passwordHash(String user) {
        if (!enabled) throw EtcdError.AUTH_NOT_ENABLED.exception();
        User existingUser = users.get(user);
        if (existingUser == null) throw EtcdError.AUTH_FAILED.exception();
        if (existingUser.noPassword()) throw EtcdError.NO_PASSWORD_USER.exception();
        return existingUser.password().clone();
    }

    /**
     * Returns a value that differs after a local user's password has changed, or the user has been
     * deleted. It is null if there is no such user, and must not be modified.
     */
    public byte @Nullable [] credentialOf(String user) {
        User existingUser = users.get(user);
        return existingUser == null ? null : existingUser.password();
    }

    /** Requires read permission on all keys of a range. */
    public void requireRead(Caller caller, byte[] key, byte[] rangeEnd) {
        requirePermission(caller, key, rangeEnd, false);
    }

    /** Requires read permission on the range of a query. */
    public void requireRead(Caller caller, RangeQuery query) {
        requirePermission(caller, query.key(), query.rangeEnd(), false);
    }

    /** Requires write permission on all keys of a range. */
    public void requireWrite(Caller caller, byte[] key, byte[] rangeEnd) {
        requirePermission(caller, key, rangeEnd, true);
    }

    /** Requires read permission on each of the sorted keys. Always passes for the role root. */
    public void requireReadOnKeys(Caller caller, List<byte[]> keys) {
        requireOnKeys(caller, keys, false);
    }

    /** Requires write permission on each of the sorted keys. Always passes for the role root. */
    public void requireWriteOnKeys(Caller caller, List<byte[]> keys) {
        requireOnKeys(caller, keys, true);
    }

    private void requireOnKeys(Caller caller, List<byte[]> keys, boolean write) {
        if (isUnrestricted(caller) || keys.isEmpty()) return;
        if (!allowedKeys(caller, write).containsAll(keys)) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
    }

    private void requirePermission(Caller caller, byte[] key, byte[] rangeEnd, boolean write) {
        if (enabled && !allowedKeys(caller, write).contains(key, rangeEnd)) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
    }

    private AllowedKeys allowedKeys(Caller caller, boolean write) {
        if (caller.authRevision() == 0) throw EtcdError.USER_EMPTY.exception();
        if (caller.authRevision() < revision) throw EtcdError.AUTH_OLD_REVISION.exception();
        return allowedKeys(rolesOf(caller), write);
    }

    private AllowedKeys allowedKeys(List<String> roleNames, boolean write) {
        return new AllowedKeys(roleNames, name -> effectiveRole(name).allowedKeys(write));
    }

    private Role effectiveRole(String name) {
        return name.equals(User.ROOT) ? ROOT_ROLE : roles.getOrDefault(name, UNKNOWN_ROLE);
    }

    /** Requires the role root. Like etcd, this does not check the auth revision. */
    public void requireRoot(Caller caller) {
        if (!enabled) return;
        if (caller.user().isEmpty()) throw EtcdError.USER_EMPTY.exception();
        if (!caller.isExternal() && !hasUser(caller.user())) {
            throw EtcdError.USER_NOT_FOUND.exception();
        }
        if (!isUnrestricted(caller)) throw EtcdError.PERMISSION_DENIED.exception();
    }

    /** Requires any authenticated user. */
    public void requireUser(Caller caller) {
        if (enabled && caller.equals(Caller.ANONYMOUS)) throw EtcdError.USER_EMPTY.exception();
    }

    /**
     * Rejects a caller if users or roles have changed since the caller was authenticated. Call this
     * after a read, because the caller may have lost a permission between the check and the read.
     */
    public void requireCurrentRevision(Caller caller) {
        if (caller.authRevision() != 0 && caller.authRevision() != revision) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
    }

    /** Returns whether auth is disabled or the caller has the role root. */
    public boolean isUnrestricted(Caller caller) {
        return !enabled || rolesOf(caller).contains(User.ROOT);
    }

    void requireRootUnless(boolean allowed, Caller caller) {
        if (!allowed) requireRoot(caller);
    }

    /** Returns whether the user exists. */
    public boolean hasUser(String user) {
        return users.containsKey(user);
    }

    /** Returns whether the local user exists and has the role. */
    public boolean hasRole(String user, String role) {
        User existingUser = users.get(user);
        return existingUser != null && existingUser.roles().contains(role);
    }

    /**
     * Returns the key spans that a caller may read. They are sorted, and neither overlap nor
     * adjoin.
     */
    public List<KeySpan> readableSpans(Caller caller) {
        if (isUnrestricted(caller)) return List.of(KeySpan.ALL);
        Stream<Permission> permissions =
                rolesOf(caller).stream().flatMap(role -> permissionsOf(role).stream());
        return new KeyRangeSet(permissions.filter(Permission::allowsReads)).spans();
    }

    /** Returns the roles of a local or external caller, or an empty list if it has none. */
    public List<String> rolesOf(Caller caller) {
        return caller.isExternal() ? caller.externalRoles() : rolesOf(caller.user());
    }

    /** Returns the roles of a local user, or an empty list if the user does not exist. */
    public List<String> rolesOf(String user) {
        User existingUser = users.get(user);
        return existingUser == null ? List.of() : existingUser.roles();
    }

    /**
     * Returns the permissions of a role. The role root has full access, even if it was never added.
     */
    public List<Permission> permissionsOf(String role) {
        return effectiveRole(role).permissions();
    }

    /**
     * Returns those roles of a caller that grant write access to a key, or read access if {@code
     * write} is false.
     */
    public List<String> rolesAllowing(Caller caller, byte[] key, boolean write) {
        return rolesOf(caller).stream()
                .filter(role -> allowedKeys(List.of(role), write).contains(key, NO_RANGE_END))
                .toList();
    }

    Optional<User> user(String name) {
        return Optional.ofNullable(users.get(name));
    }

    public Optional<Role> role(String name) {
        return Optional.ofNullable(roles.get(name));
    }

    List<User> users() {
        return List.copyOf(users.values());
    }

    Map<String, Role> roles() {
        return roles;
    }

    /** Returns all user names, sorted by their UTF-8 bytes. */
    public List<String> userNames() {
        return sortedNames(users);
    }

    /** Returns all role names, sorted by their UTF-8 bytes. */
    public List<String> roleNames() {
        return sortedNames(roles);
    }

    private static List<String> sortedNames(Map<String, ?> byName) {
        List<String> names = new ArrayList<>(byName.keySet());
        names.sort(UTF8_ORDER);
        return names;
    }

    /**
     * Returns the permissions that RoleGet reports: full access for the role root, otherwise the
     * stored ones.
     */
    static List<Permission> effectivePermissions(Role role) {
        return role.name().equals(User.ROOT) ? FULL_ACCESS : role.permissions();
    }
}
