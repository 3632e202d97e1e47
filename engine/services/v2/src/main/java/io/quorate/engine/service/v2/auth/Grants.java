package io.quorate.engine.service.v2.auth;

import static io.quorate.engine.service.v2.auth.AccountJson.orEmpty;

import io.quorate.engine.service.v2.auth.AccountJson.RoleChange;
import io.quorate.engine.service.v2.auth.AccountJson.UserChange;
import io.quorate.engine.service.v2.protocol.HttpStatusException;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.TreeSet;

/** Applies the {@code grant} and {@code revoke} lists of a request to a user or a role. */
final class Grants {
    private Grants() {}

    /**
     * Returns the user's resulting roles.
     *
     * @throws HttpStatusException if a granted role is already held, or a revoked one is not
     */
    static List<String> applyToUser(V2User user, UserChange change) {
        TreeSet<String> roles = new TreeSet<>(orEmpty(user.roles()));
        for (String role : change.grant()) {
            if (!roles.add(role)) {
                throw conflict("Granting duplicate role " + role + " for user " + user.name());
            }
        }
        for (String role : change.revoke()) {
            if (!roles.remove(role)) {
                throw conflict("Revoking ungranted role " + role + " for user " + user.name());
            }
        }
        return List.copyOf(roles);
    }

    /**
     * Returns the resulting role.
     *
     * @throws HttpStatusException if a granted pattern is already held, or if nothing changes
     */
    static V2Role applyToRole(V2Role role, RoleChange change) {
        V2Role updatedRole =
                new V2Role(
                        role.name(),
                        applyToPatterns(
                                "read", role.read(), change.grant().read(), change.revoke().read()),
                        applyToPatterns(
                                "write",
                                role.write(),
                                change.grant().write(),
                                change.revoke().write()));
        if (updatedRole.equals(role)) {
            throw AccountStore.authError(
                    400, "Role not updated. Use grant/revoke to update the role.");
        }
        return updatedRole;
    }

    private static List<String> applyToPatterns(
            String permissionType,
            @Nullable List<String> currentPatterns,
            @Nullable List<String> grantedPatterns,
            @Nullable List<String> revokedPatterns) {
        TreeSet<String> patterns = new TreeSet<>(orEmpty(currentPatterns));
        for (String pattern : orEmpty(grantedPatterns)) {
            if (!patterns.add(pattern)) {
                throw conflict("Granting duplicate " + permissionType + " permission " + pattern);
            }
        }
        orEmpty(revokedPatterns).forEach(patterns::remove);
        return List.copyOf(patterns);
    }

    private static HttpStatusException conflict(String message) {
        return AccountStore.authError(409, message);
    }
}
