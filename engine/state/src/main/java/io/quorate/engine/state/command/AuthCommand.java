package io.quorate.engine.state.command;

import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.auth.UserAddOptions;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.ZeroCopyBytes;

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
     * Revokes a token, which the proposing member has verified. The auth revision stays the same.
     *
     * @param tokenId identifies the token among all tokens
     * @param expiry until when the token could verify without its login entry, in seconds since the
     *     epoch
     * @param now the time of the proposing member, in seconds since the epoch
     */
    record Logout(String user, String tokenId, long expiry, long now) implements AuthCommand {
        /** The maximum length of a token ID. */
        public static final int MAX_ID_CHARS = 64;

        /** Omits the ID, which is the text of a simple token. */
        @Override
        public String toString() {
            return "Logout[user=" + user + "]";
        }
    }

    /** Adds a user. The request must not have a plaintext password. */
    record UserAdd(AuthUserAddRequest request) implements AuthCommand {
        /** Takes the base64-encoded bcrypt hash, which is ignored if {@code noPassword} is set. */
        public UserAdd(String name, String hashedPassword, boolean noPassword) {
            this(
                    AuthUserAddRequest.newBuilder()
                            .setName(name)
                            .setHashedPassword(hashedPassword)
                            .setOptions(UserAddOptions.newBuilder().setNoPassword(noPassword))
                            .build());
        }

        /** Omits the password hash. */
        @Override
        public String toString() {
            return "UserAdd[name=" + request.getName() + "]";
        }
    }

    /** Deletes a user. */
    record UserDelete(AuthUserDeleteRequest request) implements AuthCommand {
        public UserDelete(String name) {
            this(AuthUserDeleteRequest.newBuilder().setName(name).build());
        }
    }

    /**
     * Changes a user's password. The request must not have it in plaintext.
     *
     * @param byOwner whether the caller is that user instead of root. The proposing member has then
     *     verified the old password, as of the caller's auth revision
     */
    record UserChangePassword(AuthUserChangePasswordRequest request, boolean byOwner)
            implements AuthCommand {
        /** Takes the base64-encoded bcrypt hash. */
        public UserChangePassword(String name, String hashedPassword) {
            this(
                    AuthUserChangePasswordRequest.newBuilder()
                            .setName(name)
                            .setHashedPassword(hashedPassword)
                            .build(),
                    /* byOwner= */ false);
        }

        /** Returns the same change, made by the user whose password it is. */
        public UserChangePassword asOwner() {
            return new UserChangePassword(request, /* byOwner= */ true);
        }

        /** Omits the password hash. */
        @Override
        public String toString() {
            return "UserChangePassword[name=" + request.getName() + "]";
        }
    }

    /** Grants a role to a user. */
    record UserGrantRole(AuthUserGrantRoleRequest request) implements AuthCommand {
        public UserGrantRole(String user, String role) {
            this(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
        }
    }

    /** Revokes a role from a user. */
    record UserRevokeRole(AuthUserRevokeRoleRequest request) implements AuthCommand {
        public UserRevokeRole(String name, String role) {
            this(AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(role).build());
        }
    }

    /** Reads the roles of a user. */
    record UserGet(AuthUserGetRequest request) implements AuthCommand {
        public UserGet(String name) {
            this(AuthUserGetRequest.newBuilder().setName(name).build());
        }
    }

    /** Lists all users. */
    record UserList() implements AuthCommand {}

    /** Adds a role without permissions. */
    record RoleAdd(AuthRoleAddRequest request) implements AuthCommand {
        public RoleAdd(String name) {
            this(AuthRoleAddRequest.newBuilder().setName(name).build());
        }
    }

    /** Deletes a role and revokes it from all users. */
    record RoleDelete(AuthRoleDeleteRequest request) implements AuthCommand {
        public RoleDelete(String role) {
            this(AuthRoleDeleteRequest.newBuilder().setRole(role).build());
        }
    }

    /** Grants a permission to a role. The command is rejected if the permission is absent. */
    record RoleGrantPermission(AuthRoleGrantPermissionRequest request) implements AuthCommand {
        public RoleGrantPermission(String role, Permission permission) {
            this(
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(role)
                            .setPerm(permission.toMessage())
                            .build());
        }

        public Optional<Permission> permission() {
            return request.hasPerm()
                    ? Optional.of(Permission.of(request.getPerm()))
                    : Optional.empty();
        }
    }

    /** Revokes a role's permission for exactly this range. */
    record RoleRevokePermission(AuthRoleRevokePermissionRequest request) implements AuthCommand {
        public RoleRevokePermission(String role, byte[] key, byte[] rangeEnd) {
            this(
                    AuthRoleRevokePermissionRequest.newBuilder()
                            .setRole(role)
                            .setKey(ZeroCopyBytes.of(key))
                            .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                            .build());
        }
    }

    /** Reads the permissions of a role. */
    record RoleGet(AuthRoleGetRequest request) implements AuthCommand {
        public RoleGet(String role) {
            this(AuthRoleGetRequest.newBuilder().setRole(role).build());
        }
    }

    /** Lists all roles. */
    record RoleList() implements AuthCommand {}
}
