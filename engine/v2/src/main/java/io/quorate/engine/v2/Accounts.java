package io.quorate.engine.v2;

import io.quorate.engine.state.Caller;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.tree.Change;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeAnswer;
import io.quorate.engine.tree.TreeAnswer.Found;
import io.quorate.engine.tree.TreeAnswer.Refusal;
import io.quorate.engine.tree.TreeCommand;
import io.quorate.engine.tree.TreeCommand.Expected;
import io.quorate.engine.tree.TreeNode;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The users and roles of the v2 API, in the tree beside the keys, where etcd keeps them and in its
 * form: {@code /2/users/NAME}, {@code /2/roles/NAME}, {@code /2/enabled}. Any thread.
 *
 * <p>While v3 auth is on, an account is <em>active</em> only if it was created since v3 auth was
 * last enabled. The index of its last write shows that. The state lacks the index to compare with
 * if etcd or an earlier release enabled auth, so accounts written under v3 auth are also marked.
 *
 * <p>Changes throw a {@link MessageFailure} in etcd's words when they are refused.
 */
final class Accounts {
    private static final String USERS = Tree.AUTH + "/users/";
    private static final String ROLES = Tree.AUTH + "/roles/";
    private static final String ENABLED = Tree.AUTH + "/enabled";

    private final Replica replica;

    Accounts(Replica replica) {
        this.replica = replica;
    }

    /** Whether clients need rights. */
    boolean enabled() {
        return file(ENABLED).filter(file -> file.value().equals("true")).isPresent();
    }

    Optional<User> user(String name) {
        return account(USERS, name).map(file -> AccountJson.user(file.value()));
    }

    /** Returns the user, unless it is missing or inactive. */
    Optional<User> activeUser(String name) {
        return account(USERS, name)
                .filter(this::isActive)
                .map(file -> AccountJson.user(file.value()));
    }

    /** Returns the roles of a user, without missing and inactive ones. */
    List<Role> activeRoles(User user) {
        return user.roles().stream().map(this::activeRole).flatMap(Optional::stream).toList();
    }

    private Optional<Role> activeRole(String name) {
        return name.equals(Role.ROOT_NAME)
                ? Optional.of(Role.ROOT)
                : account(ROLES, name)
                        .filter(this::isActive)
                        .map(file -> AccountJson.role(file.value()));
    }

    private boolean isActive(TreeNode.File account) {
        StateMachine state = replica.node().state();
        return !state.auth().enabled()
                || AccountJson.isWrittenUnderV3Auth(account.value())
                        && account.modified() > state.v2IndexAtAuthEnable();
    }

    /** A name is one path segment; with any other, the lookup would leave the directory. */
    private Optional<TreeNode.File> account(String directory, String name) {
        return name.contains("/") ? Optional.empty() : file(directory + name);
    }

    /** By name. */
    List<User> users() {
        return all(USERS, AccountJson::user);
    }

    Optional<Role> role(String name) {
        return name.equals(Role.ROOT_NAME)
                ? Optional.of(Role.ROOT)
                : account(ROLES, name).map(file -> AccountJson.role(file.value()));
    }

    /** By name, with the one that nobody made. */
    List<Role> roles() {
        List<Role> roles = all(ROLES, AccountJson::role);
        roles.add(Role.ROOT);
        roles.sort(Comparator.comparing(Role::name));
        return roles;
    }

    /** Those that a user has and that are there. */
    List<Role> roles(User user) {
        return user.roles().stream().map(this::role).flatMap(Optional::stream).toList();
    }

    /** What clients may who do not say who they are. */
    List<Role> guest() {
        return role(Role.GUEST_NAME).stream().toList();
    }

    private Optional<TreeNode.File> file(String path) {
        return replica.tree().peek(path) instanceof Found found
                        && found.node() instanceof TreeNode.File file
                ? Optional.of(file)
                : Optional.empty();
    }

    private <T> List<T> all(String directory, Function<String, T> reader) {
        List<T> all = new ArrayList<>();
        if (replica.tree().peek(directory) instanceof Found found
                && found.node() instanceof TreeNode.Directory there) {
            there.children()
                    .forEach((name, node) -> {
                        if (node instanceof TreeNode.File file) {
                            all.add(reader.apply(file.value()));
                        }
                    });
        }
        return all;
    }

    void create(User user, Caller caller) {
        requireValidName(user.name());
        create(
                USERS + user.name(),
                AccountJson.text(user),
                "User " + user.name() + " already exists.",
                caller);
    }

    void create(Role role, Caller caller) {
        requireNotRoot(role.name());
        requireValidName(role.name());
        create(
                ROLES + role.name(),
                AccountJson.text(role),
                "Role " + role.name() + " already exists.",
                caller);
    }

    private void create(String path, String value, String otherwise, Caller caller) {
        makeDirectories(caller);
        String stored = AccountJson.writtenBy(caller, value);
        TreeAnswer answer = replica.apply(creation(path, stored, false), caller);
        if (answer instanceof Refusal) {
            throw refused(409, otherwise);
        }
    }

    /** What etcd makes with the first user or role. */
    private void makeDirectories(Caller caller) {
        if (file(ENABLED).isPresent()) {
            return;
        }
        for (String directory : List.of(Tree.AUTH, USERS, ROLES)) {
            replica.apply(creation(directory, "", true), caller);
        }
        replica.apply(creation(ENABLED, "false", false), caller);
    }

    private TreeCommand creation(String path, String value, boolean directory) {
        return new TreeCommand.Create(path, value, directory, false, 0, replica.time());
    }

    /**
     * Changes a user, whatever others do meanwhile.
     *
     * @param change may refuse it
     */
    User updateUser(String name, UnaryOperator<User> change, Caller caller) {
        return update(
                USERS + name,
                "User " + name + " doesn't exist.",
                value -> change.apply(AccountJson.user(value)),
                AccountJson::text,
                caller);
    }

    /** As {@link #updateUser}. */
    Role updateRole(String name, UnaryOperator<Role> change, Caller caller) {
        requireNotRoot(name);
        return update(
                ROLES + name,
                "Role " + name + " doesn't exist.",
                value -> change.apply(AccountJson.role(value)),
                AccountJson::text,
                caller);
    }

    private <T> T update(
            String path,
            String otherwise,
            Function<String, T> change,
            Function<T, String> writer,
            Caller caller) {
        while (true) {
            replica.catchUp();
            TreeNode.File old = file(path).orElseThrow(() -> refused(404, otherwise));
            if (!isActive(old)) {
                // An update would activate a password or permissions that anybody may have set.
                throw refused(
                        409,
                        "this account was created before v3 auth was enabled and grants nothing; delete it and create it again");
            }
            T changed = change.apply(old.value());
            TreeAnswer answer =
                    replica.apply(
                            new TreeCommand.CompareAndSwap(
                                    path,
                                    new Expected("", old.modified()),
                                    AccountJson.writtenBy(caller, writer.apply(changed)),
                                    0,
                                    false,
                                    replica.time()),
                            caller);
            if (answer instanceof Change) {
                return changed;
            }
        }
    }

    void deleteUser(String name, Caller caller) {
        if (enabled() && name.equals(Role.ROOT_NAME)) {
            throw refused(403, "Cannot delete root user while auth is enabled.");
        }
        delete(USERS + name, "User " + name + " does not exist", caller);
    }

    void deleteRole(String name, Caller caller) {
        requireNotRoot(name);
        delete(ROLES + name, "Role " + name + " doesn't exist.", caller);
    }

    private void delete(String path, String otherwise, Caller caller) {
        var delete = TreeCommand.delete(path, false, false, Expected.ANYTHING, replica.time());
        if (replica.apply(delete, caller) instanceof Refusal) {
            throw refused(404, otherwise);
        }
    }

    /** From now on clients need rights; all have them until the role guest is changed. */
    void enable(Caller caller) {
        if (enabled()) {
            throw refused(409, "already enabled");
        }
        if (user(Role.ROOT_NAME).isEmpty()) {
            throw refused(409, "No root user available, please create one");
        }
        if (role(Role.GUEST_NAME).isEmpty()) {
            create(Role.GUEST, caller);
        }
        switchTo("true", caller);
    }

    void disable(Caller caller) {
        if (!enabled()) {
            throw refused(409, "already disabled");
        }
        switchTo("false", caller);
    }

    private void switchTo(String value, Caller caller) {
        replica.apply(new TreeCommand.Update(ENABLED, value, 0, false, replica.time()), caller);
    }

    private static void requireValidName(String name) {
        if (name.contains("/")) throw refused(400, "a name must not contain a slash");
    }

    private static void requireNotRoot(String role) {
        if (role.equals(Role.ROOT_NAME)) {
            throw refused(403, "Cannot modify role root: is root role.");
        }
    }

    /** With the word that etcd puts before what concerns users and roles. */
    static MessageFailure refused(int status, String message) {
        return new MessageFailure(status, "auth: " + message);
    }
}
