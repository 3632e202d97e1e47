package io.quorate.engine.state.command;

import io.quorate.engine.state.model.Permission;

import java.util.List;
import java.util.Optional;

/**
 * A command of etcd's Auth service. As in etcd, read-only requests also go through the log, so they
 * are authorized in the same place as changes and their results are linearizable.
 */
public sealed interface AuthCommand extends Command {
    /** Enables authentication. Requires a user {@code root} with the role {@code root}. */
    record Enable() implements AuthCommand {}

    /** Disables authentication. */
    record Disable() implements AuthCommand {}

    /** Reads whether authentication is enabled, and the auth revision. */
    record Status() implements AuthCommand {}

    /**
     * Authorizes issuing a token to a user. The proposing member has already verified the password.
     *
     * @param tokenPrefix the random prefix of a simple token, or empty for other token types
     */
    record Authenticate(String user, String tokenPrefix) implements AuthCommand {}

    /**
     * Authorizes issuing a token to a user whom an authentication plugin of the proposing member
     * has accepted.
     *
     * @param roles not empty
     * @param expiry the end of the session, in seconds since the epoch. It limits the token, and
     *     does not affect the result of the command
     * @param tokenPrefix as for {@link Authenticate}
     */
    record ExternalLogin(String user, List<String> roles, long expiry, String tokenPrefix)
            implements AuthCommand {
        public ExternalLogin {
            if (roles.isEmpty()) throw new IllegalArgumentException("an external user needs roles");
            roles = List.copyOf(roles);
        }
    }

    /**
     * Adds a user.
     *
     * @param hashedPassword the base64-encoded bcrypt hash; ignored if {@code noPassword} is set
     */
    record UserAdd(String name, String hashedPassword, boolean noPassword) implements AuthCommand {
        /** Omits the password hash. */
        @Override
        public String toString() {
            return "UserAdd[name=" + name + ", noPassword=" + noPassword + "]";
        }
    }

    /** Deletes a user. */
    record UserDelete(String name) implements AuthCommand {}

    /**
     * Changes a user's password.
     *
     * @param hashedPassword the base64-encoded bcrypt hash
     */
    record UserChangePassword(String name, String hashedPassword) implements AuthCommand {
        /** Omits the password hash. */
        @Override
        public String toString() {
            return "UserChangePassword[name=" + name + "]";
        }
    }

    /** Grants a role to a user. */
    record UserGrantRole(String user, String role) implements AuthCommand {}

    /** Revokes a role from a user. */
    record UserRevokeRole(String user, String role) implements AuthCommand {}

    /** Reads the roles of a user. */
    record UserGet(String name) implements AuthCommand {}

    /** Lists all users. */
    record UserList() implements AuthCommand {}

    /** Adds a role without permissions. */
    record RoleAdd(String name) implements AuthCommand {}

    /** Deletes a role and revokes it from all users. */
    record RoleDelete(String role) implements AuthCommand {}

    /** Grants a permission to a role. The command is rejected if the permission is absent. */
    record RoleGrantPermission(String role, Optional<Permission> permission)
            implements AuthCommand {}

    /** Revokes a role's permission for exactly this range. */
    record RoleRevokePermission(String role, byte[] key, byte[] rangeEnd) implements AuthCommand {}

    /** Reads the permissions of a role. */
    record RoleGet(String role) implements AuthCommand {}

    /** Lists all roles. */
    record RoleList() implements AuthCommand {}
}
