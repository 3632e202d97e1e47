package io.quorate.engine.service.console.status;

import io.quorate.engine.service.console.query.ConsoleUser;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.extension.ServerInfo;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Permission;

import java.util.List;
import java.util.Optional;

/** Queries about users and roles. Root can inspect all users; other users only themselves. */
public final class AccountQueries {
    private AccountQueries() {}

    /**
     * The current user.
     *
     * @param readable the key ranges that the user may read
     * @param v2 whether this member serves the v2 API
     */
    public record Session(
            boolean auth, String user, boolean root, List<Span> readable, boolean v2) {}

    public record Span(byte[] from, Optional<byte[]> to) {}

    public record User(String name, List<String> roles) {}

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
                                .map(name -> new User(name, auth.rolesOf(name)))
                                .toList()
                        : List.of(new User(caller.user(), auth.rolesOf(caller)));
        List<String> roles = isRoot ? auth.roleNames() : auth.rolesOf(caller);
        return new UsersAndRoles(
                users,
                roles.stream().map(name -> new Role(name, auth.permissionsOf(name))).toList());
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
