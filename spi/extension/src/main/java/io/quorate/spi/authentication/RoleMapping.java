package io.quorate.spi.authentication;

import io.quorate.spi.plugin.Stable;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Maps the groups of an identity provider to roles. Immutable.
 *
 * <p>Only listed groups grant a role, so creating a group called {@code root} does not grant that
 * role.
 */
@Stable(since = "1.0")
public final class RoleMapping {
    private final Map<String, Set<String>> rolesByGroup;

    private RoleMapping(Map<String, Set<String>> rolesByGroup) {
        this.rolesByGroup = rolesByGroup;
    }

    /**
     * Parses a list of {@code ROLE:GROUP} pairs that are separated by semicolons, such as {@code
     * app:developers;root:operators}. A group name may contain colons and commas.
     *
     * @param canonicalGroup converts a group name to the form that is passed to {@link #decide}
     * @throws IllegalArgumentException if the list is empty or malformed
     */
    public static RoleMapping parse(String text, UnaryOperator<String> canonicalGroup) {
        Map<String, Set<String>> rolesByGroup = new HashMap<>();
        for (String pair : text.split(";", -1)) {
            int colon = pair.indexOf(':');
            String group = pair.substring(colon + 1).strip();
            if (colon < 0 || group.isEmpty()) {
                throw new IllegalArgumentException(
                        "expected ROLE:GROUP pairs separated by semicolons, but found \"%s\""
                                .formatted(pair));
            }
            String role = pair.substring(0, colon).strip();
            Identity.checkName("role", role);
            rolesByGroup
                    .computeIfAbsent(canonicalGroup.apply(group), _ -> new HashSet<>())
                    .add(role);
        }
        return new RoleMapping(rolesByGroup);
    }

    /**
     * Accepts a user whose credentials have been verified, with the roles of its groups. Rejects
     * the user if there are no such roles, or if the result is not a valid {@link Identity}.
     */
    public Decision decide(String user, Collection<String> groups, Optional<Instant> expiry) {
        Set<String> roles = new HashSet<>();
        for (String group : groups) roles.addAll(rolesByGroup.getOrDefault(group, Set.of()));
        if (roles.isEmpty()) return new Decision.Reject("no group of the user is mapped to a role");
        try {
            return new Decision.Accept(new Identity(user, roles, expiry));
        } catch (IllegalArgumentException e) {
            return new Decision.Reject(String.valueOf(e.getMessage()));
        }
    }
}
