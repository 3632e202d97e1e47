package io.quorate.etcdctl.command.auth;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleListRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.util.KeyRanges;

import java.util.List;
import java.util.Locale;

/** The {@code role} commands. */
public final class RoleCommands {
    private RoleCommands() {}

    public static Command command() {
        return Command.parent(
                "role <subcommand>",
                "Role related commands. Use `etcdctl role --help` to see subcommands",
                "Role related commands",
                Command.leaf("add <role name>", "Adds a new role", RoleCommands::add),
                Command.leaf("delete <role name>", "Deletes a role", RoleCommands::delete),
                Command.leaf(
                        "get <role name>",
                        "Gets detailed information of a role",
                        RoleCommands::get),
                Command.leaf("list", "Lists all roles", RoleCommands::list),
                Command.leaf(
                        "grant-permission [options] <role name> <permission type> <key> [endkey]",
                        "Grants a key to a role",
                        RoleCommands::grantPermission,
                        Flag.bool("prefix", "grant a prefix permission"),
                        Flag.bool(
                                "from-key",
                                "grant a permission of keys that are greater than or equal to the"
                                        + " given key using byte compare")),
                Command.leaf(
                        "revoke-permission <role name> <key> [endkey]",
                        "Revokes a key from a role",
                        RoleCommands::revokePermission,
                        Flag.bool("prefix", "revoke a prefix permission"),
                        Flag.bool(
                                "from-key",
                                "revoke a permission of keys that are greater than or equal to the"
                                        + " given key using byte compare")));
    }

    private static String requireRoleArgument(Invocation invocation) {
        return invocation.requireArgument(
                "role "
                        + invocation.command().name()
                        + " command requires role name as its argument");
    }

    private static void add(Invocation invocation) {
        String role = requireRoleArgument(invocation);
        var request =
                AuthRoleAddRequest.newBuilder().setName(Latin1Strings.decodeUtf8(role)).build();
        AuthCommands.change(
                invocation, AuthGrpc.getRoleAddMethod(), request, "Role " + role + " created");
    }

    private static void delete(Invocation invocation) {
        String role = requireRoleArgument(invocation);
        var request =
                AuthRoleDeleteRequest.newBuilder().setRole(Latin1Strings.decodeUtf8(role)).build();
        AuthCommands.change(
                invocation, AuthGrpc.getRoleDeleteMethod(), request, "Role " + role + " deleted");
    }

    private static void get(Invocation invocation) {
        String role = requireRoleArgument(invocation);
        CommandContext context = CommandContext.create(invocation);
        var request =
                AuthRoleGetRequest.newBuilder().setRole(Latin1Strings.decodeUtf8(role)).build();

        context.printer()
                .roleGet(role, context.readWithoutTimeout(AuthGrpc.getRoleGetMethod(), request));
    }

    private static void list(Invocation invocation) {
        invocation.requireArguments(0, "role list command requires no arguments");
        CommandContext context = CommandContext.create(invocation);
        var request = AuthRoleListRequest.getDefaultInstance();

        context.printer()
                .roleList(context.readWithoutTimeout(AuthGrpc.getRoleListMethod(), request));
    }

    // ---- permissions

    /** A key range. The end is empty for a single key, and a zero byte for no upper bound. */
    private record KeyRange(ByteString key, ByteString end) {}

    private static void grantPermission(Invocation invocation) {
        List<String> args = invocation.arguments();
        if (args.size() < 3) {
            throw ExitException.badArguments(
                    "role grant command requires role name, permission type, and key [endkey] as"
                            + " its argument");
        }
        Permission.Type type =
                switch (args.get(1).toUpperCase(Locale.ROOT)) {
                    case "READ" -> Permission.Type.READ;
                    case "WRITE" -> Permission.Type.WRITE;
                    case "READWRITE" -> Permission.Type.READWRITE;
                    default ->
                            throw ExitException.badArguments(
                                    "invalid permission type: " + args.get(1));
                };
        KeyRange range = parseRange(args.subList(2, args.size()), invocation.flags());
        AuthRoleGrantPermissionRequest request =
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(Latin1Strings.decodeUtf8(args.getFirst()))
                        .setPerm(
                                Permission.newBuilder()
                                        .setPermType(type)
                                        .setKey(range.key())
                                        .setRangeEnd(range.end()))
                        .build();
        AuthCommands.change(
                invocation,
                AuthGrpc.getRoleGrantPermissionMethod(),
                request,
                "Role " + args.getFirst() + " updated");
    }

    private static void revokePermission(Invocation invocation) {
        List<String> args = invocation.arguments();
        if (args.size() < 2) {
            throw ExitException.badArguments(
                    "role revoke-permission command requires role name and key [endkey] as its"
                            + " argument");
        }
        KeyRange range = parseRange(args.subList(1, args.size()), invocation.flags());
        AuthRoleRevokePermissionRequest request =
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(Latin1Strings.decodeUtf8(args.getFirst()))
                        .setKey(range.key())
                        .setRangeEnd(range.end())
                        .build();
        AuthCommands.change(
                invocation,
                AuthGrpc.getRoleRevokePermissionMethod(),
                request,
                revokedMessage(args.get(0), args.get(1), range.end()));
    }

    private static String revokedMessage(String role, String key, ByteString end) {
        if (end.isEmpty()) return "Permission of key " + key + " is revoked from role " + role;
        String range =
                end.equals(KeyRanges.ZERO)
                        ? "[" + key + ", <open ended>"
                        : "[" + key + ", " + KeyRanges.toLatin1(end) + ")";
        return "Permission of range " + range + " is revoked from role " + role;
    }

    private static KeyRange parseRange(List<String> args, FlagValues flags) {
        boolean prefix = flags.getBoolean("prefix");
        boolean fromKey = flags.getBoolean("from-key");
        ByteString key = KeyRanges.fromLatin1(args.getFirst());
        if (key.isEmpty()) {
            if (prefix && fromKey) throw mutuallyExclusiveFlagsError();
            return new KeyRange(
                    KeyRanges.ZERO, prefix || fromKey ? KeyRanges.ZERO : ByteString.EMPTY);
        }
        if (args.size() > 1) {
            if (prefix) {
                throw ExitException.badArguments("unexpected endkey argument with --prefix flag");
            }
            if (fromKey) {
                throw ExitException.badArguments("unexpected endkey argument with --from-key flag");
            }
            return new KeyRange(key, KeyRanges.fromLatin1(args.get(1)));
        }
        if (prefix && fromKey) throw mutuallyExclusiveFlagsError();
        if (prefix) return new KeyRange(key, Keys.prefixEnd(key));
        return new KeyRange(key, fromKey ? KeyRanges.ZERO : ByteString.EMPTY);
    }

    private static ExitException mutuallyExclusiveFlagsError() {
        return ExitException.badArguments("--from-key and --prefix flags are mutually exclusive");
    }
}
