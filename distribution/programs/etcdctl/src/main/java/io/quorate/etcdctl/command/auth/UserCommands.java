package io.quorate.etcdctl.command.auth;

import static io.quorate.api.common.Latin1Strings.decodeUtf8;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGetResponse;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.auth.UserAddOptions;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.CredentialPrompt;
import io.quorate.etcdctl.connection.EtcdctlClient;

import java.io.IOException;
import java.util.List;

/** The {@code user} commands. */
public final class UserCommands {
    private UserCommands() {}

    public static Command command() {
        return Command.parent(
                "user <subcommand>",
                "User related commands. Use `etcdctl user --help` to see subcommands",
                "User related commands",
                Command.leaf(
                        "add <user name or user:password> [options]",
                        "Adds a new user",
                        UserCommands::add,
                        interactiveFlag("Read password from stdin instead of interactive terminal"),
                        Flag.string(
                                "new-user-password", "Supply password from the command line flag"),
                        Flag.bool(
                                "no-password",
                                "Create a user without password (CN based auth only)")),
                Command.leaf("delete <user name>", "Deletes a user", UserCommands::delete),
                Command.leaf(
                        "get <user name> [options]",
                        "Gets detailed information of a user",
                        UserCommands::get,
                        Flag.bool("detail", "Show permissions of roles granted to the user")),
                Command.leaf("list", "Lists all users", UserCommands::list),
                Command.leaf(
                        "passwd <user name> [options]",
                        "Changes password of user",
                        UserCommands::changePassword,
                        interactiveFlag(
                                "If true, read password from stdin instead of interactive"
                                        + " terminal")),
                Command.leaf(
                        "grant-role <user name> <role name>",
                        "Grants a role to a user",
                        UserCommands::grantRole),
                Command.leaf(
                        "revoke-role <user name> <role name>",
                        "Revokes a role from a user",
                        UserCommands::revokeRole));
    }

    private static Flag interactiveFlag(String usage) {
        return Flag.of("interactive", FlagType.BOOL, "true", usage);
    }

    // ---- passwords

    private static void add(Invocation invocation) {
        String userArgument =
                invocation.requireArgument("user add command requires user name as its argument");
        AuthUserAddRequest.Builder request = AuthUserAddRequest.newBuilder();
        String passwordFromFlag = invocation.flags().getString("new-user-password");
        boolean noPassword = invocation.flags().getBoolean("no-password");
        int colonIndex = userArgument.indexOf(':');
        String user = userArgument;
        if (!noPassword && !passwordFromFlag.isEmpty()) {
            request.setPassword(decodeUtf8(passwordFromFlag));
        } else if (!noPassword && colonIndex >= 0) {
            user = userArgument.substring(0, colonIndex);
            if (user.isEmpty()) throw ExitException.badArguments("empty user name is not allowed");
            request.setPassword(decodeUtf8(userArgument.substring(colonIndex + 1)));
        } else if (!noPassword) {
            request.setPassword(decodeUtf8(readPassword(invocation, userArgument)));
        }
        request.setName(decodeUtf8(user))
                .setOptions(UserAddOptions.newBuilder().setNoPassword(noPassword));
        AuthCommands.change(
                invocation,
                AuthGrpc.getUserAddMethod(),
                request.build(),
                "User " + user + " created");
    }

    private static String readPassword(Invocation invocation, String user) {
        if (invocation.flags().getBoolean("interactive")) {
            return CredentialPrompt.readNewPassword(user, invocation.terminal());
        }
        try {
            return invocation.terminal().readWord();
        } catch (IOException treatedAsEmpty) {
            return "";
        }
    }

    private static void changePassword(Invocation invocation) {
        String user =
                invocation.requireArgument(
                        "user passwd command requires user name as its argument");
        AuthUserChangePasswordRequest request =
                AuthUserChangePasswordRequest.newBuilder()
                        .setName(decodeUtf8(user))
                        .setPassword(decodeUtf8(readPassword(invocation, user)))
                        .build();
        AuthCommands.change(
                invocation, AuthGrpc.getUserChangePasswordMethod(), request, "Password updated");
    }

    // ---- delete, get, list, roles

    private static void delete(Invocation invocation) {
        String user =
                invocation.requireArgument(
                        "user delete command requires user name as its argument");
        var request = AuthUserDeleteRequest.newBuilder().setName(decodeUtf8(user)).build();
        AuthCommands.change(
                invocation, AuthGrpc.getUserDeleteMethod(), request, "User " + user + " deleted");
    }

    private static void get(Invocation invocation) {
        String user =
                invocation.requireArgument("user get command requires user name as its argument");
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            AuthUserGetResponse response =
                    client.read(
                            AuthGrpc.getUserGetMethod(),
                            AuthUserGetRequest.newBuilder().setName(decodeUtf8(user)).build());
            if (invocation.flags().getBoolean("detail")) {
                printRoleDetails(context, client, user, response.getRolesList());
            } else context.printer().userGet(user, response);
        }
    }

    /**
     * Prints the user name, which is formatted the same in every output format, followed by the
     * permissions of each role.
     */
    private static void printRoleDetails(
            CommandContext context, EtcdctlClient client, String user, List<String> roles) {
        context.terminal().println("User: " + user);
        for (String role : roles) {
            context.terminal().println("");
            context.printer()
                    .roleGet(
                            Latin1Strings.encodeUtf8(role),
                            client.read(
                                    AuthGrpc.getRoleGetMethod(),
                                    AuthRoleGetRequest.newBuilder().setRole(role).build()));
        }
    }

    private static void list(Invocation invocation) {
        invocation.requireArguments(0, "user list command requires no arguments");
        CommandContext context = CommandContext.create(invocation);
        var request = AuthUserListRequest.getDefaultInstance();

        context.printer()
                .userList(context.readWithoutTimeout(AuthGrpc.getUserListMethod(), request));
    }

    private static void grantRole(Invocation invocation) {
        List<String> args =
                invocation.requireArguments(
                        2, "user grant command requires user name and role name as its argument");
        AuthUserGrantRoleRequest request =
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(decodeUtf8(args.get(0)))
                        .setRole(decodeUtf8(args.get(1)))
                        .build();
        AuthCommands.change(
                invocation,
                AuthGrpc.getUserGrantRoleMethod(),
                request,
                "Role " + args.get(1) + " is granted to user " + args.get(0));
    }

    private static void revokeRole(Invocation invocation) {
        List<String> args =
                invocation.requireArguments(
                        2, "user revoke-role requires user name and role name as its argument");
        AuthUserRevokeRoleRequest request =
                AuthUserRevokeRoleRequest.newBuilder()
                        .setName(decodeUtf8(args.get(0)))
                        .setRole(decodeUtf8(args.get(1)))
                        .build();
        AuthCommands.change(
                invocation,
                AuthGrpc.getUserRevokeRoleMethod(),
                request,
                "Role " + args.get(1) + " is revoked from user " + args.get(0));
    }
}
