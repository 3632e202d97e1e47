package io.quorate.etcdctl.v2;

import static io.quorate.api.common.Latin1Strings.decodeUtf8;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.v2.HttpExchange.V2Response;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The v2 {@code auth}, {@code user} and {@code role} commands. */
final class V2AuthCommands {
    private static final String AUTH_PATH = "/v2/auth/";
    private static final int OK = 200;
    private static final int CREATED = 201;

    private V2AuthCommands() {}

    static List<Command> commands() {
        return List.of(userCommand(), roleCommand(), authCommand());
    }

    private static Command authCommand() {
        return Command.parent(
                "auth",
                "overall auth controls",
                "",
                Command.leaf(
                        "enable",
                        "enable auth access controls",
                        invocation -> setEnabled(invocation, "PUT", "Authentication Enabled")),
                Command.leaf(
                        "disable",
                        "disable auth access controls",
                        invocation -> setEnabled(invocation, "DELETE", "Authentication Disabled")));
    }

    private static void setEnabled(Invocation invocation, String method, String successMessage) {
        requireNoArguments(invocation);
        send(new V2Context(invocation), V2Request.withoutBody(method, AUTH_PATH + "enable"));
        invocation.terminal().println(successMessage);
    }

    // ---- users

    private static Command userCommand() {
        Flag roles = Flag.of("roles", FlagType.STRINGS, "", "List of roles to grant or revoke");
        return Command.parent(
                "user",
                "user add, grant and revoke subcommands",
                "",
                Command.leaf(
                        "add <user>",
                        "add a new user for the etcd cluster",
                        V2AuthCommands::addUser),
                Command.leaf("get <user>", "get details for a user", V2AuthCommands::getUser),
                Command.leaf(
                        "list",
                        "list all current users",
                        invocation -> listEntities(invocation, "user")),
                Command.leaf(
                        "remove <user>",
                        "remove a user for the etcd cluster",
                        invocation -> removeEntity(invocation, "user")),
                Command.leaf(
                        "grant <user>",
                        "grant roles to an etcd user",
                        invocation -> changeRoles(invocation, "grant"),
                        roles),
                Command.leaf(
                        "revoke <user>",
                        "revoke roles for an etcd user",
                        invocation -> changeRoles(invocation, "revoke"),
                        roles),
                Command.leaf(
                        "passwd <user>",
                        "change password for a user",
                        V2AuthCommands::setPassword));
    }

    private static void addUser(Invocation invocation) {
        String userAndPassword = nameArgument(invocation, "user");
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        int colonIndex = userAndPassword.indexOf(':');
        String user = colonIndex < 0 ? userAndPassword : userAndPassword.substring(0, colonIndex);
        String password =
                colonIndex < 0
                        ? context.readPassword("New password: ")
                        : userAndPassword.substring(colonIndex + 1);
        putPassword(context, client, user, password);
        invocation.terminal().println("User " + user + " created");
    }

    private static void setPassword(Invocation invocation) {
        String user = nameArgument(invocation, "user");
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        putPassword(context, client, user, context.readPassword("New password: "));
        invocation.terminal().println("Password updated");
    }

    private static void putPassword(
            V2Context context, V2Client client, String user, String password) {
        String text = decodeUtf8(password);
        putEntity(context, client, "user", user, json -> json.name("password").value(text));
    }

    private static void getUser(Invocation invocation) {
        String name = nameArgument(invocation, "user");
        V2Response response = getEntity(new V2Context(invocation), "user", name);
        List<String> roles = parseResponse(response, json -> readNames(json, "roles", "role"));
        invocation.terminal().println("User: " + name);
        invocation
                .terminal()
                .println("Roles: " + Latin1Strings.encodeUtf8(String.join(" ", roles)));
    }

    private static void changeRoles(Invocation invocation, String action) {
        List<String> roles = invocation.flags().getList("roles");
        if (roles.isEmpty()) throw error("No roles specified; please use `--roles`");
        String user = nameArgument(invocation, "user");
        V2Context context = new V2Context(invocation);
        putEntity(
                context,
                context.connect(),
                "user",
                user,
                json -> writeStrings(json.name(action), roles));
        invocation.terminal().println("User " + user + " updated");
    }

    // ---- roles

    private static Command roleCommand() {
        return Command.parent(
                "role",
                "role add, grant and revoke subcommands",
                "",
                Command.leaf(
                        "add <role>",
                        "add a new role for the etcd cluster",
                        V2AuthCommands::addRole),
                Command.leaf("get <role>", "get details for a role", V2AuthCommands::getRole),
                Command.leaf(
                        "list", "list all roles", invocation -> listEntities(invocation, "role")),
                Command.leaf(
                        "remove <role>",
                        "remove a role from the etcd cluster",
                        invocation -> removeEntity(invocation, "role")),
                Command.leaf(
                        "grant <role>",
                        "grant path matches to an etcd role",
                        invocation -> changePermissions(invocation, "grant"),
                        Flag.string("path", "Path granted for the role to access"),
                        Flag.bool("read", "Grant read-only access"),
                        Flag.bool("write", "Grant write-only access"),
                        Flag.bool("readwrite", "Grant read-write access").withShorthand("rw")),
                Command.leaf(
                        "revoke <role>",
                        "revoke path matches for an etcd role",
                        invocation -> changePermissions(invocation, "revoke"),
                        Flag.string("path", "Path revoked for the role to access"),
                        Flag.bool("read", "Revoke read access"),
                        Flag.bool("write", "Revoke write access"),
                        Flag.bool("readwrite", "Revoke read-write access").withShorthand("rw")));
    }

    private static void addRole(Invocation invocation) {
        String role = nameArgument(invocation, "role");
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        V2Response existingRoleResponse =
                sendWithoutStatusCheck(context, client, V2Request.get(entityPath("role", role)));
        // Check first, because the server treats a PUT to an existing role as an update.
        if (existingRoleResponse.status() == OK) throw error("Role " + role + " already exists");
        putEntity(context, client, "role", role, json -> {});
        invocation.terminal().println("Role " + role + " created");
    }

    private static void getRole(Invocation invocation) {
        String name = nameArgument(invocation, "role");
        V2Response response = getEntity(new V2Context(invocation), "role", name);
        invocation.terminal().println("Role: " + name);
        invocation.terminal().println("KV Read:");
        parseResponse(response, json -> readPaths(json, "read"))
                .forEach(path -> invocation.terminal().println(path));
        invocation.terminal().println("KV Write:");
        parseResponse(response, json -> readPaths(json, "write"))
                .forEach(path -> invocation.terminal().println(path));
    }

    /** Returns the paths that a role may read or write, formatted as output lines. */
    private static List<String> readPaths(JsonReader json, String access) {
        List<String> paths = new ArrayList<>();
        Runnable readList = () -> paths.addAll(V2Client.readStrings(json));
        Runnable readKv = () -> readField(json, access, readList);
        readField(json, "permissions", () -> readField(json, "kv", readKv));
        return paths.stream().map(path -> "\t" + Latin1Strings.encodeUtf8(path)).toList();
    }

    private static void changePermissions(Invocation invocation, String action) {
        String path = invocation.flags().getString("path");
        if (path.isEmpty()) throw error("No path specified; please use `--path`");
        String canonicalPath =
                V2KeyCommands.canonicalize(path)
                        + (path.endsWith("/") && path.length() > 1 ? "/" : "");
        if (!canonicalPath.equals(path)) {
            throw error("Not canonical path; please use `--path=" + canonicalPath + "`");
        }
        boolean readWrite = invocation.flags().getBoolean("readwrite");
        boolean read = invocation.flags().getBoolean("read");
        boolean write = invocation.flags().getBoolean("write");
        if ((readWrite ? 1 : 0) + (read ? 1 : 0) + (write ? 1 : 0) != 1) {
            throw error("Please specify exactly one of --read, --write or --readwrite");
        }
        String role = nameArgument(invocation, "role");
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        putEntity(
                context,
                client,
                "role",
                role,
                json -> {
                    json.name(action).beginObject().name("kv").beginObject();
                    if (read || readWrite) writeStrings(json.name("read"), List.of(path));
                    if (write || readWrite) writeStrings(json.name("write"), List.of(path));
                    json.endObject().endObject();
                });
        invocation.terminal().println("Role " + role + " updated");
    }

    // ---- shared by users and roles

    private static String nameArgument(Invocation invocation, String entityType) {
        if (invocation.arguments().size() == 1) return invocation.arguments().getFirst();
        throw error("Please provide a " + (entityType.equals("user") ? "username" : "role name"));
    }

    private static void requireNoArguments(Invocation invocation) {
        if (!invocation.arguments().isEmpty()) throw error("No arguments accepted");
    }

    private static void listEntities(Invocation invocation, String entityType) {
        requireNoArguments(invocation);
        V2Context context = new V2Context(invocation);
        V2Response response = send(context, V2Request.get(AUTH_PATH + entityType + "s"));
        for (String name :
                parseResponse(response, json -> readNames(json, entityType + "s", entityType))) {
            invocation.terminal().println(Latin1Strings.encodeUtf8(name));
        }
    }

    private static void removeEntity(Invocation invocation, String entityType) {
        String name = nameArgument(invocation, entityType);
        send(
                new V2Context(invocation),
                V2Request.withoutBody("DELETE", entityPath(entityType, name)));
        String label = entityType.equals("user") ? "User " : "Role ";
        invocation.terminal().println(label + name + " removed");
    }

    private static String entityPath(String entityType, String name) {
        return V2Request.escapePath(AUTH_PATH + entityType + "s/" + name);
    }

    private static V2Response getEntity(V2Context context, String entityType, String name) {
        return send(context, V2Request.get(entityPath(entityType, name)));
    }

    private static void putEntity(
            V2Context context,
            V2Client client,
            String entityType,
            String name,
            Consumer<JsonWriter> extraFields) {
        JsonWriter json =
                JsonWriter.goCompatible().beginObject().name(entityType).value(decodeUtf8(name));
        extraFields.accept(json);
        String body = json.endObject().toString();
        requireSuccess(
                sendWithoutStatusCheck(
                        context,
                        client,
                        V2Request.json("PUT", entityPath(entityType, name), body)));
    }

    private static V2Response send(V2Context context, V2Request request) {
        return requireSuccess(sendWithoutStatusCheck(context, context.connect(), request));
    }

    private static V2Response sendWithoutStatusCheck(
            V2Context context, V2Client client, V2Request request) {
        try {
            return client.send(request, context.timeout());
        } catch (V2Exception e) {
            throw V2Context.toExitException(e);
        }
    }

    private static V2Response requireSuccess(V2Response response) {
        if (response.status() == OK || response.status() == CREATED) return response;
        throw V2Context.toExitException(parseError(response));
    }

    /** Converts an error response to an exception with the server's message. */
    static V2Exception parseError(V2Response response) {
        try {
            return V2Client.parseBody(
                    response,
                    json -> {
                        List<String> message = new ArrayList<>();
                        readField(json, "message", () -> message.add(json.string()));
                        return new V2Exception(
                                Stage.RECEIVED, Latin1Strings.encodeUtf8(String.join("", message)));
                    });
        } catch (V2Exception notJson) {
            return notJson;
        }
    }

    private static <T> T parseResponse(V2Response response, V2Client.BodyParser<T> parser) {
        try {
            return V2Client.parseBody(response, parser);
        } catch (V2Exception e) {
            throw V2Context.toExitException(e);
        }
    }

    /**
     * Reads one field of an object and skips the others. JSON null is treated as an empty object.
     */
    private static void readField(JsonReader json, String field, Runnable parser) {
        if (json.kind() == JsonReader.Kind.LITERAL) {
            json.skip();
            return;
        }
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            if (json.name().equals(field)) parser.run();
            else json.skip();
        }
    }

    /** Reads an array whose elements are names, or objects with the name in {@code field}. */
    private static List<String> readNames(JsonReader json, String arrayField, String field) {
        List<String> names = new ArrayList<>();
        readField(
                json,
                arrayField,
                () -> {
                    if (json.kind() == JsonReader.Kind.LITERAL) {
                        json.skip();
                        return;
                    }
                    for (boolean hasNext = json.beginArray();
                            hasNext;
                            hasNext = json.moreElements()) {
                        if (json.kind() == JsonReader.Kind.STRING) names.add(json.string());
                        else readField(json, field, () -> names.add(json.string()));
                    }
                });
        return names;
    }

    private static void writeStrings(JsonWriter json, List<String> values) {
        json.beginArray();
        values.forEach(value -> json.value(decodeUtf8(value)));
        json.endArray();
    }

    private static ExitException error(String message) {
        return new ExitException(V2Context.ERROR, message);
    }
}
