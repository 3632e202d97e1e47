package io.quorate.engine.service.console.status;

import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.ConsoleUser;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.support.ServerInfo;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Permission;

import java.util.List;
import java.util.Optional;

/** Queries about users and roles. Root can inspect all users; other users only themselves. */
public final class AccountQueries {
    private static final long MAX_LIST_BYTES = 4 << 20;

    /** The JSON around a name or a permission. */
    private static final int ENTRY_BYTES = 48;

    /** The length of a JSON escape sequence. */
    private static final int MAX_BYTES_PER_CHAR = 6;

    private AccountQueries() {}

    /**
     * The current user.
     *
     * @param external whether an authentication plugin has authenticated the user
     * @param readable the key ranges that the user may read
     * @param v2 whether this member serves the v2 API
     */
    public record Session(
            boolean auth,
            String user,
            boolean root,
            boolean external,
            List<Span> readable,
            boolean v2) {}

    public record Span(byte[] from, Optional<byte[]> to) {}

    /**
     * A user.
     *
     * @param hasPassword false if the user was created without one, which cannot be changed later
     */
    public record User(String name, List<String> roles, boolean hasPassword) {}

    public record Role(String name, List<Permission> permissions) {}

    public record UsersAndRoles(List<User> users, List<Role> roles) {}

    /** The roles that grant a user read and write access to a key. */
    public record KeyAccess(List<String> read, List<String> write) {}

    public static Session session(QueryContext context, ServerInfo serverInfo) {
        ConsoleUser consoleUser = context.user();
        List<Span> readable =
                consoleUser.readable().stream()
                        .map(span -> new Span(span.from(), Optional.ofNullable(span.to())))
                        .toList();
        return new Session(
                consoleUser.auth().enabled(),
                consoleUser.caller().user(),
                consoleUser.isRoot(),
                consoleUser.caller().isExternal(),
                readable,
                serverInfo.extensions().contains("v2"));
    }

    public static UsersAndRoles listUsersAndRoles(QueryContext context) {
        AuthState auth = context.user().auth();
        Caller caller = context.user().caller();
        boolean isRoot = context.user().isRoot();
        List<User> users =
                isRoot
                        ? auth.userNames().stream()
                                .map(name ->
                                        new User(name, auth.rolesOf(name), hasPassword(auth, name)))
                                .toList()
                        : List.of(
                                new User(
                                        caller.user(),
                                        auth.rolesOf(caller),
                                        !caller.isExternal() && hasPassword(auth, caller.user())));
        List<String> roles = isRoot ? auth.roleNames() : auth.rolesOf(caller);
        var list =
                new UsersAndRoles(
                        users,
                        roles.stream()
                                .map(name -> new Role(name, auth.permissionsOf(name)))
                                .toList());
        long bytes = maxJsonBytes(list);
        if (bytes > MAX_LIST_BYTES) {
            throw new ConsoleException(
                    400, "there are too many users and permissions to show; use etcdctl");
        }
        context.budget().chargeResponse(bytes);
        return list;
    }

    private static boolean hasPassword(AuthState auth, String user) {
        byte[] hash = auth.credentialOf(user);
        return hash != null && hash.length > 0;
    }

    private static long maxJsonBytes(UsersAndRoles list) {
        long bytes = 0;
        for (User user : list.users()) {
            bytes += maxJsonBytes(user.name());
            for (String role : user.roles()) bytes += maxJsonBytes(role);
        }
        for (Role role : list.roles()) {
            bytes += maxJsonBytes(role.name());
            for (Permission permission : role.permissions()) {
                long keyBytes = (long) permission.key().length + permission.rangeEnd().length;
                bytes += ENTRY_BYTES + 4 * keyBytes / 3;
            }
        }
        return bytes;
    }

    private static long maxJsonBytes(String name) {
        return ENTRY_BYTES + (long) MAX_BYTES_PER_CHAR * name.length();
    }

    public static KeyAccess keyAccess(QueryContext context) {
        ConsoleUser consoleUser = context.user();
        String user = context.arguments().text("user");
        Caller subject = consoleUser.caller();
        if (!user.equals(subject.user())) {
            consoleUser.requireRoot();
            subject = new Caller(user, consoleUser.auth().revision());
        }
        byte[] key = context.arguments().key();
        return new KeyAccess(
                consoleUser.auth().rolesAllowing(subject, key, false),
                consoleUser.auth().rolesAllowing(subject, key, true));
    }
}
