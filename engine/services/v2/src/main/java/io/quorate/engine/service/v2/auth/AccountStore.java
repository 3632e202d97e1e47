package io.quorate.engine.service.v2.auth;

import static io.quorate.engine.service.v2.auth.AccountJson.orEmpty;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.Auth;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.JsonResponses;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Command.Precondition;
import io.quorate.engine.v2store.V2Cursor;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2NodeVisitor;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Result.Found;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreEvent;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The users and roles of the v2 API. They are kept in the v2 store with etcd's paths and formats:
 * {@code /2/users/NAME}, {@code /2/roles/NAME} and {@code /2/enabled}. Thread-safe.
 *
 * <p>While v3 auth is enabled, an account is <em>active</em> only if it was created after v3 auth
 * was last enabled. This is determined by comparing the account's modified index with the v2 index
 * at which auth was enabled. That index is not recorded if etcd or an earlier release enabled auth,
 * so accounts written under v3 auth also carry a marker field.
 *
 * <p>etcd does not limit the size of an account. One that is too large to parse in this member's
 * memory grants nothing, and reading or updating it fails with status 507. It can be deleted.
 *
 * <p>Rejected changes throw a {@link HttpStatusException} with etcd's message.
 */
public final class AccountStore {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v2");

    private static final String USERS_DIRECTORY = V2Store.AUTH_ROOT + "/users/";
    private static final String ROLES_DIRECTORY = V2Store.AUTH_ROOT + "/roles/";
    private static final String ENABLED_KEY = V2Store.AUTH_ROOT + "/enabled";

    /** A parsed account takes up to 16 times the size of its JSON. */
    private static final int MAX_SMALL_ACCOUNT_CHARS = 16 << 10;

    private static final long MAX_WAIT_SECONDS = 30;

    private final V2Backend backend;
    private final long maxReadableChars;
    private final AtomicBoolean hasLoggedUnreadable = new AtomicBoolean();

    /** Held while an authorization uses large accounts, so that only one has them in memory. */
    private final Lock largeReadLock = new ReentrantLock(true);

    /** The same for updates, which keep a parsed account until their proposal is applied. */
    private final Lock updateLock = new ReentrantLock(true);

    public AccountStore(V2Backend backend) {
        this.backend = backend;
        this.maxReadableChars = JsonResponses.maxReadableAccountChars(backend.memory().responses());
    }

    /** Returns whether v2 auth is enabled. */
    boolean isEnabled() {
        return findKey(ENABLED_KEY).filter(keyNode -> keyNode.value().equals("true")).isPresent();
    }

    Optional<V2User> user(String name) {
        return findAccount(USERS_DIRECTORY, name).map(keyNode -> parseUser(name, keyNode.value()));
    }

    boolean hasUser(String name) {
        return findAccount(USERS_DIRECTORY, name).isPresent();
    }

    /** Returns the password hash of a user, unless the user is missing or inactive. */
    Optional<String> activePasswordHash(String name) {
        return read(isLarge(USERS_DIRECTORY, name), () -> activeUser(name).map(V2User::hash));
    }

    /**
     * Tests the active roles of an active user.
     *
     * @param hash the password hash that the client was authenticated against
     * @param check must not block
     * @return false also if the user no longer has that hash
     */
    boolean testActiveRoles(String name, String hash, Predicate<Stream<V2Role>> check) {
        return read(
                isLarge(USERS_DIRECTORY, name),
                () ->
                        activeUser(name)
                                .filter(user ->
                                        user.hash().equals(hash) && testActiveRoles(user, check))
                                .isPresent());
    }

    private boolean testActiveRoles(V2User user, Predicate<Stream<V2Role>> check) {
        return read(
                orEmpty(user.roles()).stream().anyMatch(role -> isLarge(ROLES_DIRECTORY, role)),
                () -> check.test(activeRoles(user)));
    }

    /** Tests the roles of anonymous clients. The check must not block. */
    boolean testGuestRoles(Predicate<Stream<V2Role>> check) {
        return read(
                isLarge(ROLES_DIRECTORY, V2Role.GUEST_NAME),
                () -> check.test(grantingRole(V2Role.GUEST_NAME, account -> true).stream()));
    }

    private boolean isLarge(String directory, String name) {
        return findAccount(directory, name)
                .filter(account -> account.value().length() > MAX_SMALL_ACCOUNT_CHARS)
                .isPresent();
    }

    private <T> T read(boolean isLarge, Supplier<T> reader) {
        return isLarge ? withLock(largeReadLock, reader) : reader.get();
    }

    /** Runs an action under a lock, or rejects the request if the lock is not free within 30 s. */
    private static <T> T withLock(Lock lock, Supplier<T> action) {
        try {
            if (!lock.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) throw KeyException.overloaded();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw KeyException.overloaded();
        }
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the user, unless it is missing or inactive. */
    private Optional<V2User> activeUser(String name) {
        return findAccount(USERS_DIRECTORY, name)
                .filter(this::isActive)
                .flatMap(keyNode -> unlessUnreadable(() -> parseUser(name, keyNode.value())));
    }

    /** Returns the roles of a user, without missing and inactive ones. They are parsed lazily. */
    private Stream<V2Role> activeRoles(V2User user) {
        return orEmpty(user.roles()).stream()
                .map(name -> grantingRole(name, this::isActive))
                .flatMap(Optional::stream);
    }

    private Optional<V2Role> grantingRole(String name, Predicate<V2Node.File> isValid) {
        return name.equals(V2Role.ROOT_NAME)
                ? Optional.of(V2Role.ROOT)
                : findAccount(ROLES_DIRECTORY, name)
                        .filter(isValid)
                        .flatMap(keyNode ->
                                unlessUnreadable(() -> parseRole(name, keyNode.value())));
    }

    /** Treats an account that is too large as missing. Only the first occurrence is logged. */
    private <T> Optional<T> unlessUnreadable(Supplier<T> parser) {
        try {
            return Optional.of(parser.get());
        } catch (HttpStatusException e) {
            if (!hasLoggedUnreadable.getAndSet(true)) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "ignored a v2 account that is too large",
                        LogFields.of("error", e.getMessage()));
            }
            return Optional.empty();
        }
    }

    private V2User parseUser(String name, String json) {
        return AccountJson.parseUser(readableUser(name, json));
    }

    private V2Role parseRole(String name, String json) {
        return AccountJson.parseRole(readable("role", name, json));
    }

    /** The stored roles of root have no effect, so they must not lock it out. */
    private String readableUser(String name, String json) {
        boolean isRoot = name.equals(V2Role.ROOT_NAME);
        return readable("user", name, isRoot ? AccountJson.withoutRoles(json) : json);
    }

    private String readable(String kind, String name, String json) {
        if (json.length() <= maxReadableChars) return json;
        throw authError(
                507,
                "%s %s has %d characters of JSON, but this member can read at most %d; delete it, or raise --memory-limit"
                        .formatted(kind, name, json.length(), maxReadableChars));
    }

    /** Fails if a user is too large, which a listing cannot report once it is being streamed. */
    void requireReadableUsers() {
        forEachAccount(USERS_DIRECTORY, this::readableUser);
    }

    /** Like {@link #requireReadableUsers}, for roles. */
    void requireReadableRoles() {
        forEachAccount(ROLES_DIRECTORY, (name, json) -> readable("role", name, json));
    }

    private boolean isActive(V2Node.File account) {
        Auth v3Auth = backend.auth();
        return !v3Auth.state().enabled()
                || AccountJson.isWrittenUnderV3Auth(account.value())
                        && account.modifiedIndex() > v3Auth.v2IndexAtEnable();
    }

    /**
     * Looks up an account. A name with a slash is never found, because the lookup would leave the
     * directory.
     */
    private Optional<V2Node.File> findAccount(String directory, String name) {
        return name.contains("/") ? Optional.empty() : findKey(directory + name);
    }

    /** Visits all users in order of their names. The action may block. */
    void forEachUser(Consumer<V2User> action) {
        forEachAccount(USERS_DIRECTORY, (name, json) -> action.accept(parseUser(name, json)));
    }

    Optional<V2Role> role(String name) {
        return name.equals(V2Role.ROOT_NAME)
                ? Optional.of(V2Role.ROOT)
                : findAccount(ROLES_DIRECTORY, name)
                        .map(keyNode -> parseRole(name, keyNode.value()));
    }

    /** Like {@link #forEachUser}, for all roles, including the built-in root role. */
    void forEachRole(Consumer<V2Role> action) {
        boolean[] rootVisited = {false};
        forEachAccount(
                ROLES_DIRECTORY,
                (name, json) -> {
                    if (!rootVisited[0] && name.compareTo(V2Role.ROOT_NAME) > 0) {
                        rootVisited[0] = true;
                        action.accept(V2Role.ROOT);
                    }
                    action.accept(parseRole(name, json));
                });
        if (!rootVisited[0]) action.accept(V2Role.ROOT);
    }

    /** Returns the roles of a user, omitting any that do not exist. They are parsed lazily. */
    Stream<V2Role> roles(V2User user) {
        return orEmpty(user.roles()).stream().map(this::role).flatMap(Optional::stream);
    }

    private Optional<V2Node.File> findKey(String path) {
        return backend.store().peek(path) instanceof Found found
                        && found.node() instanceof V2Node.File keyNode
                ? Optional.of(keyNode)
                : Optional.empty();
    }

    private void forEachAccount(String directory, BiConsumer<String, String> nameAndJson) {
        Optional<V2Cursor> opened = backend.store().openCursor(directory);
        if (opened.isEmpty()) return;
        try (V2Cursor cursor = opened.get()) {
            new V2NodeVisitor() {
                @Override
                public boolean enter(String path, String name, V2Node node) {
                    if (node instanceof V2Node.File file) nameAndJson.accept(name, file.value());
                    return false;
                }

                @Override
                public void leave(V2Node node) {}
            }.traverse(cursor);
        }
    }

    void create(V2User user, Admin admin) {
        requireValidName(user.name());
        create(
                USERS_DIRECTORY + user.name(),
                AccountJson.toJson(user),
                "User " + user.name() + " already exists.",
                admin);
    }

    void create(V2Role role, Admin admin) {
        requireNotRootRole(role.name());
        requireValidName(role.name());
        create(
                ROLES_DIRECTORY + role.name(),
                AccountJson.toJson(role),
                "Role " + role.name() + " already exists.",
                admin);
    }

    private void create(String path, String value, String errorMessage, Admin admin) {
        String storedJson = AccountJson.markIfV3Auth(admin.caller(), value);
        requireWithinSizeLimit(storedJson);
        createDirectories(admin);
        V2Result result = propose(newCreateCommand(path, storedJson, false), admin);
        if (result instanceof Rejection) {
            throw authError(409, errorMessage);
        }
    }

    /** Creates the directories that etcd creates along with the first user or role. */
    private void createDirectories(Admin admin) {
        if (findKey(ENABLED_KEY).isPresent()) {
            return;
        }
        for (String directory : List.of(V2Store.AUTH_ROOT, USERS_DIRECTORY, ROLES_DIRECTORY)) {
            propose(newCreateCommand(directory, "", true), admin);
        }
        propose(newCreateCommand(ENABLED_KEY, "false", false), admin);
    }

    private V2Command newCreateCommand(String path, String value, boolean isDirectory) {
        return new V2Command.Create(path, value, isDirectory, false, 0, backend.epochNanos());
    }

    /**
     * Updates a user with compare-and-swap, retrying on concurrent modification.
     *
     * @param change may throw to reject the update
     */
    V2User updateUser(String name, UnaryOperator<V2User> change, Admin admin) {
        return update(
                USERS_DIRECTORY + name,
                "User " + name + " doesn't exist.",
                value -> change.apply(parseUser(name, value)),
                AccountJson::toJson,
                admin);
    }

    /** Updates a role like {@link #updateUser}. */
    V2Role updateRole(String name, UnaryOperator<V2Role> change, Admin admin) {
        requireNotRootRole(name);
        return update(
                ROLES_DIRECTORY + name,
                "Role " + name + " doesn't exist.",
                value -> change.apply(parseRole(name, value)),
                AccountJson::toJson,
                admin);
    }

    private <T> T update(
            String path,
            String errorMessage,
            Function<String, T> change,
            Function<T, String> serializer,
            Admin admin) {
        return withLock(
                updateLock, () -> compareAndSwap(path, errorMessage, change, serializer, admin));
    }

    private <T> T compareAndSwap(
            String path,
            String errorMessage,
            Function<String, T> change,
            Function<T, String> serializer,
            Admin admin) {
        while (true) {
            backend.awaitLinearizable();
            V2Node.File currentNode = findKey(path).orElseThrow(() -> authError(404, errorMessage));
            if (!isActive(currentNode)) {
                // Anyone could have created an inactive account. Reject the update, because it
                // would activate the account's password or permissions.
                throw authError(
                        409,
                        "this account was created before v3 auth was enabled and grants nothing;"
                                + " delete it and create it again");
            }
            T updatedAccount = change.apply(currentNode.value());
            String storedJson =
                    AccountJson.markIfV3Auth(admin.caller(), serializer.apply(updatedAccount));
            if (storedJson.length() > currentNode.value().length()) {
                requireWithinSizeLimit(storedJson);
            }
            V2Result result =
                    propose(
                            new V2Command.CompareAndSwap(
                                    path,
                                    new Precondition("", currentNode.modifiedIndex()),
                                    storedJson,
                                    0,
                                    false,
                                    backend.epochNanos()),
                            admin);
            if (result instanceof V2StoreEvent) {
                return updatedAccount;
            }
        }
    }

    void deleteUser(String name, Admin admin) {
        if (isEnabled() && name.equals(V2Role.ROOT_NAME)) {
            throw authError(403, "Cannot delete root user while auth is enabled.");
        }
        delete(USERS_DIRECTORY + name, "User " + name + " does not exist", admin);
    }

    void deleteRole(String name, Admin admin) {
        requireNotRootRole(name);
        delete(ROLES_DIRECTORY + name, "Role " + name + " doesn't exist.", admin);
    }

    private void delete(String path, String errorMessage, Admin admin) {
        var deleteCommand =
                V2Command.delete(path, false, false, Precondition.NONE, backend.epochNanos());
        if (propose(deleteCommand, admin) instanceof Rejection) {
            throw authError(404, errorMessage);
        }
    }

    /** Enables v2 auth. Anonymous clients keep full key access until the guest role is changed. */
    void enable(Admin admin) {
        if (isEnabled()) {
            throw authError(409, "already enabled");
        }
        if (!hasUser(V2Role.ROOT_NAME)) {
            throw authError(409, "No root user available, please create one");
        }
        if (findAccount(ROLES_DIRECTORY, V2Role.GUEST_NAME).isEmpty()) {
            create(V2Role.GUEST, admin);
        }
        setEnabled("true", admin);
    }

    void disable(Admin admin) {
        if (!isEnabled()) {
            throw authError(409, "already disabled");
        }
        setEnabled("false", admin);
    }

    /** The authorized caller of a change, and its request, which the client may cancel. */
    record Admin(Caller caller, RequestContext context) {}

    private V2Result propose(V2Command command, Admin admin) {
        return backend.propose(command, admin.caller(), admin.context());
    }

    private void setEnabled(String value, Admin admin) {
        propose(new V2Command.Update(ENABLED_KEY, value, 0, false, backend.epochNanos()), admin);
    }

    private static void requireWithinSizeLimit(String storedJson) {
        if (storedJson.length() <= JsonResponses.MAX_ACCOUNT_CHARS) return;
        throw authError(
                413,
                "a user or role is limited to %d characters of JSON, but this one has %d; use prefix patterns or several roles"
                        .formatted(JsonResponses.MAX_ACCOUNT_CHARS, storedJson.length()));
    }

    private static void requireValidName(String name) {
        if (name.contains("/")) throw authError(400, "a name must not contain a slash");
    }

    private static void requireNotRootRole(String role) {
        if (role.equals(V2Role.ROOT_NAME)) {
            throw authError(403, "Cannot modify role root: is root role.");
        }
    }

    /** Returns an error with etcd's {@code auth: } prefix. */
    static HttpStatusException authError(int status, String message) {
        return new HttpStatusException(status, "auth: " + message);
    }
}
