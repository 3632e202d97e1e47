package io.quorate.engine.state.auth;

import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The users and roles after some command, and what each caller may do. Never changes; any thread.
 *
 * <p>The {@code require} methods pass or throw an {@link EtcdException}; while auth is off they
 * pass (SE-107).
 */
public final class AuthState {
    /** Names in the order of their bytes, as etcd's buckets have them. */
    static final Comparator<String> UTF8_ORDER =
            Comparator.comparing(AuthRecordCodec::utf8, Arrays::compareUnsigned);

    private static final byte[] NO_RANGE_END = {};
    private static final List<Permission> FULL_ACCESS =
            List.of(new Permission(Permission.READWRITE, new byte[0], new byte[] {0}));

    private final boolean enabled;
    private final long revision;
    private final Map<String, User> users;
    private final Map<String, Role> roles;

    /** By user, made when it is asked for. */
    private final Map<String, RangePermissions> permissionCache = new ConcurrentHashMap<>();

    AuthState(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = Map.copyOf(users);
        this.roles = Map.copyOf(roles);
    }

    public boolean enabled() {
        return enabled;
    }

    /** Counts the changes of users and roles (SE-99); 1 before the first. */
    public long revision() {
        return revision;
    }

    /** The user root, on whose behalf the server itself acts; nobody while auth is off. */
    public Caller root() {
        return enabled ? new Caller(User.ROOT, revision) : Caller.ANONYMOUS;
    }

    /**
     * The bcrypt hash to hold a password against.
     *
     * @throws EtcdException when no password can be right: auth is off, or the user is not there or
     *     has none (AU-04, AU-06)
     */
    public byte[] passwordHash(String user) {
        if (!enabled) throw EtcdError.AUTH_NOT_ENABLED.exception();
        User existing = users.get(user);
        if (existing == null) throw EtcdError.AUTH_FAILED.exception();
        if (existing.noPassword()) throw EtcdError.NO_PASSWORD_USER.exception();
        return existing.password().clone();
    }

    /** Read permission on all keys of a range. */
    public void requireRead(Caller caller, byte[] key, byte[] rangeEnd) {
        require(caller, key, rangeEnd, false);
    }

    /** As {@link #requireRead(Caller, byte[], byte[])}. */
    public void requireRead(Caller caller, RangeQuery query) {
        require(caller, query.key(), query.rangeEnd(), false);
    }

    /** Write permission on all keys of a range. */
    public void requireWrite(Caller caller, byte[] key, byte[] rangeEnd) {
        require(caller, key, rangeEnd, true);
    }

    /** Read permission on each of some keys; root needs none (LE-14). */
    public void requireReads(Caller caller, List<byte[]> keys) {
        if (isUnrestricted(caller)) return;
        for (byte[] key : keys) require(caller, key, NO_RANGE_END, false);
    }

    /** Write permission on each of some keys; root needs none (SE-98). */
    public void requireWrites(Caller caller, List<byte[]> keys) {
        if (isUnrestricted(caller)) return;
        for (byte[] key : keys) require(caller, key, NO_RANGE_END, true);
    }

    private void require(Caller caller, byte[] key, byte[] rangeEnd, boolean write) {
        if (!enabled) return;
        if (caller.authRevision() == 0) throw EtcdError.USER_EMPTY.exception();
        if (caller.authRevision() < revision) throw EtcdError.AUTH_OLD_REVISION.exception();
        User user = users.get(caller.user());
        if (user == null) throw EtcdError.PERMISSION_DENIED.exception();
        if (user.isRoot()) return;
        RangePermissions permissions =
                permissionCache.computeIfAbsent(user.name(), name -> mergePermissions(user));
        KeyRangeSet allowed = write ? permissions.writable : permissions.readable;
        if (!allowed.contains(key, rangeEnd)) throw EtcdError.PERMISSION_DENIED.exception();
    }

    /** The role root (SE-92). Does not look at the auth revision, as etcd does not. */
    public void requireRoot(Caller caller) {
        if (!enabled) return;
        if (caller.user().isEmpty()) throw EtcdError.USER_EMPTY.exception();
        User user = users.get(caller.user());
        if (user == null) throw EtcdError.USER_NOT_FOUND.exception();
        if (!user.isRoot()) throw EtcdError.PERMISSION_DENIED.exception();
    }

    /** Any user (SE-93). */
    public void requireUser(Caller caller) {
        if (enabled && caller.equals(Caller.ANONYMOUS)) throw EtcdError.USER_EMPTY.exception();
    }

    /**
     * Refuses a caller when users or roles have changed since it was recognised. Called after a
     * read: the caller may have lost its right between the check and the read.
     */
    public void requireCurrentRevision(Caller caller) {
        if (caller.authRevision() != 0 && caller.authRevision() != revision) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
    }

    /** Whether auth is off, or the caller has the role root. */
    public boolean isUnrestricted(Caller caller) {
        if (!enabled) return true;
        User user = users.get(caller.user());
        return user != null && user.isRoot();
    }

    void requireRootOr(boolean allowed, Caller caller) {
        if (!allowed) requireRoot(caller);
    }

    /** Returns whether the user exists. */
    public boolean hasUser(String user) {
        return users.containsKey(user);
    }

    /** Whether there is such a user, and it has the role. */
    public boolean hasRole(String user, String role) {
        User existing = users.get(user);
        return existing != null && existing.roles().contains(role);
    }

    /** The keys that a caller may read, in order; the spans neither overlap nor touch. */
    public List<KeySpan> readableSpans(Caller caller) {
        if (isUnrestricted(caller)) return List.of(KeySpan.ALL);
        return user(caller.user())
                .map(user -> mergePermissions(user).readable.spans())
                .orElse(List.of());
    }

    /** The roles of a user; none for one that is not there. */
    public List<String> rolesOf(String user) {
        return user(user).map(User::roles).orElse(List.of());
    }

    /** What a role allows. The role root allows all, whether or not it was added. */
    public List<Permission> permissionsOf(String role) {
        if (role.equals(User.ROOT)) return FULL_ACCESS;
        return role(role).map(Role::permissions).orElse(List.of());
    }

    /** The roles by which a user may write a key, or read it, while auth is on. */
    public List<String> rolesAllowing(String user, byte[] key, boolean write) {
        return rolesOf(user).stream().filter(role -> allows(role, key, write)).toList();
    }

    private boolean allows(String role, byte[] key, boolean write) {
        List<Permission> matching =
                permissionsOf(role).stream()
                        .filter(write ? Permission::allowsWrites : Permission::allowsReads)
                        .toList();
        return new KeyRangeSet(matching).contains(key, NO_RANGE_END);
    }

    private RangePermissions mergePermissions(User user) {
        List<Permission> granted =
                user.roles().stream()
                        .map(roles::get)
                        .filter(role -> role != null)
                        .flatMap(role -> role.permissions().stream())
                        .toList();
        return new RangePermissions(
                new KeyRangeSet(granted.stream().filter(Permission::allowsReads).toList()),
                new KeyRangeSet(granted.stream().filter(Permission::allowsWrites).toList()));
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

    /** The names of all users, in the order of their bytes. */
    public List<String> userNames() {
        return sorted(users);
    }

    /** The names of all roles, in the order of their bytes. */
    public List<String> roleNames() {
        return sorted(roles);
    }

    private static List<String> sorted(Map<String, ?> byName) {
        List<String> names = new ArrayList<>(byName.keySet());
        names.sort(UTF8_ORDER);
        return names;
    }

    /** The permissions of a role as its readers see them: the role root has all (AU-14). */
    static List<Permission> effectivePermissions(Role role) {
        return role.name().equals(User.ROOT) ? FULL_ACCESS : role.permissions();
    }

    private record RangePermissions(KeyRangeSet readable, KeyRangeSet writable) {}
}
