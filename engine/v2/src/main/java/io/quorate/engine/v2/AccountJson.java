package io.quorate.engine.v2;

import io.quorate.api.text.JsonReader;
import io.quorate.api.text.JsonWriter;
import io.quorate.engine.state.Caller;

import java.util.ArrayList;
import java.util.List;

/** Users and roles as etcd writes them, in the tree and to clients. */
final class AccountJson {
    /** No client can forge it: an unmarked account ends with an array or an object. */
    private static final String V3_AUTH_MARK = ",\"v3Auth\":true}";

    private AccountJson() {}

    /**
     * What a client sends about a user. Fields that are missing are empty.
     *
     * @param roles of a new user
     * @param grant roles that it gets
     * @param revoke roles that it loses
     */
    record UserChange(
            String name,
            String password,
            List<String> roles,
            List<String> grant,
            List<String> revoke) {}

    /** As {@link UserChange}, of a role. */
    record RoleChange(String name, Patterns permissions, Patterns grant, Patterns revoke) {}

    record Patterns(List<String> read, List<String> write) {
        static final Patterns NONE = new Patterns(List.of(), List.of());

        boolean isEmpty() {
            return read.isEmpty() && write.isEmpty();
        }
    }

    /**
     * @throws IllegalArgumentException for what is no such JSON
     */
    static UserChange userChange(String text) {
        JsonReader json = new JsonReader(text);
        String name = "";
        String password = "";
        List<String> roles = List.of();
        List<String> grant = List.of();
        List<String> revoke = List.of();
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "user" -> name = json.text();
                case "password" -> password = json.text();
                case "roles" -> roles = texts(json);
                case "grant" -> grant = texts(json);
                case "revoke" -> revoke = texts(json);
                default -> json.skip();
            }
        }
        return new UserChange(name, password, roles, grant, revoke);
    }

    /** As {@link #userChange}. */
    static RoleChange roleChange(String text) {
        JsonReader json = new JsonReader(text);
        String name = "";
        Patterns permissions = Patterns.NONE;
        Patterns grant = Patterns.NONE;
        Patterns revoke = Patterns.NONE;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "role" -> name = json.text();
                case "permissions" -> permissions = permissions(json);
                case "grant" -> grant = permissions(json);
                case "revoke" -> revoke = permissions(json);
                default -> json.skip();
            }
        }
        return new RoleChange(name, permissions, grant, revoke);
    }

    private static Patterns permissions(JsonReader json) {
        if (isNull(json)) {
            return Patterns.NONE;
        }
        Patterns keys = Patterns.NONE;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (json.name().equals("kv")) {
                keys = patterns(json);
            } else {
                json.skip();
            }
        }
        return keys;
    }

    private static Patterns patterns(JsonReader json) {
        List<String> read = List.of();
        List<String> write = List.of();
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "read" -> read = texts(json);
                case "write" -> write = texts(json);
                default -> json.skip();
            }
        }
        return new Patterns(read, write);
    }

    private static List<String> texts(JsonReader json) {
        if (isNull(json)) {
            return List.of();
        }
        List<String> texts = new ArrayList<>();
        for (boolean more = json.beginArray(); more; more = json.moreElements()) {
            texts.add(json.text());
        }
        return texts;
    }

    private static boolean isNull(JsonReader json) {
        return json.kind() == JsonReader.Kind.WORD && json.word().equals("null");
    }

    /** A user as it is kept, where the password is its hash. */
    static User user(String text) {
        UserChange kept = userChange(text);
        boolean root = kept.name().equals(Role.ROOT_NAME);
        return new User(
                kept.name(), kept.password(), root ? List.of(Role.ROOT_NAME) : kept.roles());
    }

    static Role role(String text) {
        RoleChange kept = roleChange(text);
        return new Role(kept.name(), kept.permissions().read(), kept.permissions().write());
    }

    /** As it is kept. */
    static String text(User user) {
        JsonWriter json = JsonWriter.likeGo().beginObject().name("user").value(user.name());
        json.name("password").value(user.hash()).name("roles");
        texts(user.roles(), json);
        return json.endObject().toString();
    }

    /** As it is kept, and as clients see it. */
    static String text(Role role) {
        JsonWriter json = JsonWriter.likeGo();
        write(role, json);
        return json.toString();
    }

    /**
     * Marks a stored account if its writer was authenticated under v3 auth. etcd ignores the field.
     * While v3 auth is off, the account is stored as etcd stores it.
     */
    static String writtenBy(Caller caller, String account) {
        if (caller.equals(Caller.NOBODY)) return account;
        return account.substring(0, account.length() - 1) + V3_AUTH_MARK;
    }

    /** Returns whether {@link #writtenBy} has marked a stored account. */
    static boolean isWrittenUnderV3Auth(String account) {
        return account.endsWith(V3_AUTH_MARK);
    }

    /** A user with the names of its roles, as it is answered to a change. */
    static String changed(User user, boolean made) {
        JsonWriter json = JsonWriter.likeGo().beginObject().name("user").value(user.name());
        json.name("roles");
        if (made && user.roles().isEmpty()) {
            json.nullValue();
        } else {
            texts(user.roles(), json);
        }
        return json.endObject().toString();
    }

    /** A user with all of its roles. */
    static void write(User user, List<Role> roles, JsonWriter json) {
        json.beginObject().name("user").value(user.name());
        if (!roles.isEmpty()) {
            json.name("roles").beginArray();
            roles.forEach(role -> write(role, json));
            json.endArray();
        }
        json.endObject();
    }

    static void write(Role role, JsonWriter json) {
        json.beginObject().name("role").value(role.name());
        json.name("permissions").beginObject().name("kv").beginObject().name("read");
        texts(role.read(), json);
        json.name("write");
        texts(role.write(), json);
        json.endObject().endObject().endObject();
    }

    private static void texts(List<String> texts, JsonWriter json) {
        json.beginArray();
        texts.forEach(json::value);
        json.endArray();
    }
}
