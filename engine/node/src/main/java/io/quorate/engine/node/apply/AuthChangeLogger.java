package io.quorate.engine.node.apply;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.model.Permission;

import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Logs changes to users and roles with etcd's messages. */
final class AuthChangeLogger {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private AuthChangeLogger() {}

    static void logApplied(AuthCommand command) {
        switch (command) {
            case AuthCommand.Enable enable -> LOG.log(INFO, "enabled authentication");
            case AuthCommand.Disable disable -> LOG.log(INFO, "disabled authentication");
            case AuthCommand.UserAdd add ->
                    log("added a user", "user-name", add.request().getName());
            case AuthCommand.UserDelete(var delete) ->
                    log("deleted a user", "user-name", delete.getName());
            case AuthCommand.UserChangePassword change ->
                    log("changed a password of a user", "user-name", change.request().getName());
            case AuthCommand.UserGrantRole(var grant) ->
                    log(
                            "granted a role to a user",
                            "user-name",
                            grant.getUser(),
                            "added-role-name",
                            grant.getRole());
            case AuthCommand.UserRevokeRole(var revoke) ->
                    log(
                            "revoked a role from a user",
                            "user-name",
                            revoke.getName(),
                            "revoked-role-name",
                            revoke.getRole());
            case AuthCommand.RoleAdd(var add) -> log("created a role", "role-name", add.getName());
            case AuthCommand.RoleDelete(var delete) ->
                    log("deleted a role", "role-name", delete.getRole());
            case AuthCommand.RoleGrantPermission grant ->
                    grant.permission()
                            .ifPresent(permission ->
                                    logPermissionGranted(grant.request().getName(), permission));
            case AuthCommand.RoleRevokePermission(var revoke) ->
                    log(
                            "revoked a permission on range",
                            "role-name",
                            revoke.getRole(),
                            "key",
                            revoke.getKey().toStringUtf8(),
                            "range-end",
                            revoke.getRangeEnd().toStringUtf8());
            case AuthCommand.Authenticate authenticate -> {}
            case AuthCommand.ExternalLogin login -> {}
            case AuthCommand.Logout logout -> {}
            case AuthCommand.Status status -> {}
            case AuthCommand.UserGet get -> {}
            case AuthCommand.UserList list -> {}
            case AuthCommand.RoleGet get -> {}
            case AuthCommand.RoleList list -> {}
        }
    }

    private static void logPermissionGranted(String role, Permission permission) {
        String type =
                switch (permission.type()) {
                    case Permission.READ -> "READ";
                    case Permission.WRITE -> "WRITE";
                    case Permission.READWRITE -> "READWRITE";
                    default -> "";
                };
        // etcd logs the role name as "user-name" here.
        log(
                "granted/updated a permission to a user",
                "user-name",
                role,
                "permission-name",
                type,
                "key",
                utf8String(permission.key()),
                "range-end",
                utf8String(permission.rangeEnd()));
    }

    private static void log(String message, Object... fields) {
        Map<String, Object> logFields = LogFields.of(fields);
        LOG.log(INFO, message, logFields);
    }

    private static String utf8String(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Returns etcd's name for a request, as used in metric labels. */
    static String operationName(AuthCommand command) {
        return switch (command) {
            case AuthCommand.Enable enable -> "AuthEnable";
            case AuthCommand.Disable disable -> "AuthDisable";
            case AuthCommand.Status status -> "AuthStatus";
            case AuthCommand.Authenticate _, AuthCommand.ExternalLogin _ -> "Authenticate";
            case AuthCommand.Logout logout -> "Logout";
            case AuthCommand.UserAdd add -> "AuthUserAdd";
            case AuthCommand.UserDelete delete -> "AuthUserDelete";
            case AuthCommand.UserChangePassword change -> "AuthUserChangePassword";
            case AuthCommand.UserGrantRole grant -> "AuthUserGrantRole";
            case AuthCommand.UserRevokeRole revoke -> "AuthUserRevokeRole";
            case AuthCommand.UserGet get -> "AuthUserGet";
            case AuthCommand.UserList list -> "AuthUserList";
            case AuthCommand.RoleAdd add -> "AuthRoleAdd";
            case AuthCommand.RoleDelete delete -> "AuthRoleDelete";
            case AuthCommand.RoleGrantPermission grant -> "AuthRoleGrantPermission";
            case AuthCommand.RoleRevokePermission revoke -> "AuthRoleRevokePermission";
            case AuthCommand.RoleGet get -> "AuthRoleGet";
            case AuthCommand.RoleList list -> "AuthRoleList";
        };
    }
}
