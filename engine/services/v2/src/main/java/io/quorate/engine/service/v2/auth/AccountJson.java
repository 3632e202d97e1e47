package io.quorate.engine.service.v2.auth;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.state.model.Caller;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads and writes users and roles in etcd's JSON formats, both for the v2 store and for clients.
 * etcd writes a list that a client has omitted as {@code null}, and an empty one as {@code []}.
 */
public final class AccountJson {
    /**
     * The JSON suffix of an account written while v3 auth is enabled. A client cannot forge the
     * suffix, because the last field of an unmarked account is never a boolean.
     */
    private static final String V3_AUTH_MARKER = ",\"v3Auth\":true}";

    private AccountJson() {}

    /**
     * The body of a user request. Missing fields other than the roles are empty.
     *
     * @param roles the roles of a new user; null if omitted
     * @param grant the roles to grant
     * @param revoke the roles to revoke
     */
    record UserChange(
            String name,
            String password,
            @Nullable List<String> roles,
            List<String> grant,
            List<String> revoke) {}

    /** The body of a role request; see {@link UserChange}. */
    record RoleChange(
            String name, KeyPatterns permissions, KeyPatterns grant, KeyPatterns revoke) {}

    record KeyPatterns(@Nullable List<String> read, @Nullable List<String> write) {
        static final KeyPatterns NONE = new KeyPatterns(null, null);

        boolean isEmpty() {
            return orEmpty(read).isEmpty() && orEmpty(write).isEmpty();
        }
    }

    /** Returns the elements of a list that may have been omitted. */
    static List<String> orEmpty(@Nullable List<String> values) {
        return values == null ? List.of() : values;
    }

    /**
     * Parses the body of a user request.
     *
     * @throws IllegalArgumentException if the JSON is malformed
     */
    static UserChange parseUserChange(String text) {
        JsonReader json = new JsonReader(text);
        String name = "";
        String password = "";
        List<String> roles = null;
        List<String> grant = List.of();
        List<String> revoke = List.of();
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "user" -> name = json.string();
                case "password" -> password = json.string();
                case "roles" -> roles = strings(json);
                case "grant" -> grant = orEmpty(strings(json));
                case "revoke" -> revoke = orEmpty(strings(json));
                default -> json.skip();
            }
        }
        return new UserChange(name, password, roles, grant, revoke);
    }

    /**
     * Parses the body of a role request.
     *
     * @throws IllegalArgumentException if the JSON is malformed
     */
    static RoleChange parseRoleChange(String text) {
        JsonReader json = new JsonReader(text);
        String name = "";
        KeyPatterns permissions = KeyPatterns.NONE;
        KeyPatterns grant = KeyPatterns.NONE;
        KeyPatterns revoke = KeyPatterns.NONE;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "role" -> name = json.string();
                case "permissions" -> permissions = parsePermissions(json);
                case "grant" -> grant = parsePermissions(json);
                case "revoke" -> revoke = parsePermissions(json);
                default -> json.skip();
            }
        }
        return new RoleChange(name, permissions, grant, revoke);
    }

    private static KeyPatterns parsePermissions(JsonReader json) {
        if (consumeNull(json)) {
            return KeyPatterns.NONE;
        }
        KeyPatterns patterns = KeyPatterns.NONE;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (json.name().equals("kv")) {
                patterns = parsePatterns(json);
            } else {
                json.skip();
            }
        }
        return patterns;
    }

    private static KeyPatterns parsePatterns(JsonReader json) {
        if (consumeNull(json)) {
            return KeyPatterns.NONE;
        }
        List<String> read = null;
        List<String> write = null;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "read" -> read = strings(json);
                case "write" -> write = strings(json);
                default -> json.skip();
            }
        }
        return new KeyPatterns(read, write);
    }

    private static @Nullable List<String> strings(JsonReader json) {
        if (consumeNull(json)) {
            return null;
        }
        List<String> values = new ArrayList<>();
        for (boolean more = json.beginArray(); more; more = json.moreElements()) {
            values.add(json.string());
        }
        return values;
    }

    private static boolean consumeNull(JsonReader json) {
        return json.kind() == JsonReader.Kind.LITERAL && json.literal().equals("null");
    }

    /** Parses a stored user, whose {@code password} field holds the hash. */
    public static V2User parseUser(String text) {
        UserChange fields = parseUserChange(text);
        boolean isRoot = fields.name().equals(V2Role.ROOT_NAME);
        return new V2User(
                fields.name(),
                fields.password(),
                isRoot ? List.of(V2Role.ROOT_NAME) : fields.roles());
    }

    /** Cuts a stored user off at its roles, which etcd writes after the name and the password. */
    static String withoutRoles(String userJson) {
        int rolesIndex = userJson.indexOf(",\"roles\":");
        return rolesIndex < 0 ? userJson : userJson.substring(0, rolesIndex) + "}";
    }

    public static V2Role parseRole(String text) {
        RoleChange fields = parseRoleChange(text);
        return new V2Role(fields.name(), fields.permissions().read(), fields.permissions().write());
    }

    /** Returns the stored form of a user. */
    public static String toJson(V2User user) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("user").value(user.name());
        json.name("password").value(user.hash()).name("roles");
        strings(user.roles(), json);
        return json.endObject().toString();
    }

    /** Returns the form of a role that is both stored and sent to clients. */
    public static String toJson(V2Role role) {
        JsonWriter json = JsonWriter.goCompatible();
        write(role, json);
        return json.toString();
    }

    /**
     * Marks a stored account if its writer was authenticated under v3 auth. etcd ignores the field.
     * While v3 auth is disabled, the account is stored exactly as etcd stores it.
     */
    static String markIfV3Auth(Caller caller, String accountJson) {
        if (caller.equals(Caller.ANONYMOUS)) return accountJson;
        return accountJson.substring(0, accountJson.length() - 1) + V3_AUTH_MARKER;
    }

    /** Returns whether {@link #markIfV3Auth} has marked a stored account. */
    static boolean isWrittenUnderV3Auth(String accountJson) {
        return accountJson.endsWith(V3_AUTH_MARKER);
    }

    /** Returns the response to a user change, which lists roles by name only. */
    static String toChangeResponseJson(V2User user) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("user").value(user.name());
        json.name("roles");
        strings(user.roles(), json);
        return json.endObject().toString();
    }

    /** Writes a user with the full definitions of its roles. */
    static void write(V2User user, Stream<V2Role> roles, JsonWriter json) {
        Iterator<V2Role> remainingRoles = roles.iterator();
        json.beginObject().name("user").value(user.name());
        if (remainingRoles.hasNext()) {
            json.name("roles").beginArray();
            remainingRoles.forEachRemaining(role -> write(role, json));
            json.endArray();
        }
        json.endObject();
    }

    static void write(V2Role role, JsonWriter json) {
        json.beginObject().name("role").value(role.name());
        json.name("permissions").beginObject().name("kv").beginObject().name("read");
        strings(role.read(), json);
        json.name("write");
        strings(role.write(), json);
        json.endObject().endObject().endObject();
    }

    private static void strings(@Nullable List<String> values, JsonWriter json) {
        if (values == null) {
            json.nullValue();
            return;
        }
        json.beginArray();
        values.forEach(json::value);
        json.endArray();
    }
}
