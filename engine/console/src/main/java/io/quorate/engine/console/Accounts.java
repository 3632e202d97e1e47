package io.quorate.engine.console;

import io.quorate.engine.state.AuthState;
import io.quorate.engine.state.Permission;

import java.util.List;
import java.util.Optional;

/** Questions about users and roles. Root may ask about all users, any other about itself. */
final class Accounts {
    private Accounts() {}

    /**
     * @param readable the keys that the user may read
     */
    record Session(boolean auth, String user, boolean root, List<Span> readable) {}

    record Span(byte[] from, Optional<byte[]> to) {}

    record User(String name, List<String> roles) {}

    record Role(String name, List<Permission> permissions) {}

    record Listing(List<User> users, List<Role> roles) {}

    /** The roles by which a user may read and write a key. */
    record Verdict(List<String> read, List<String> write) {}

    static Session session(Inquiry inquiry) {
        Viewer viewer = inquiry.viewer();
        List<Span> readable =
                viewer.readable().stream()
                        .map(span -> new Span(span.from(), Optional.ofNullable(span.toOrNull())))
                        .toList();
        return new Session(
                viewer.auth().enabled(), viewer.caller().user(), viewer.isRoot(), readable);
    }

    static Listing list(Inquiry inquiry) {
        AuthState auth = inquiry.viewer().auth();
        String own = inquiry.viewer().caller().user();
        boolean all = inquiry.viewer().isRoot();
        List<String> users = all ? auth.userNames() : List.of(own);
        List<String> roles = all ? auth.roleNames() : auth.rolesOf(own);
        return new Listing(
                users.stream().map(name -> new User(name, auth.rolesOf(name))).toList(),
                roles.stream().map(name -> new Role(name, auth.permissionsOf(name))).toList());
    }

    static Verdict may(Inquiry inquiry) {
        Viewer viewer = inquiry.viewer();
        String user = inquiry.arguments().text("user");
        if (!user.equals(viewer.caller().user())) viewer.requireRoot();
        byte[] key = inquiry.arguments().key();
        return new Verdict(
                viewer.auth().rolesAllowing(user, key, false),
                viewer.auth().rolesAllowing(user, key, true));
    }
}
