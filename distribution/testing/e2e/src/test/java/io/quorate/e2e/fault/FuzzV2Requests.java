package io.quorate.e2e.fault;

import io.quorate.api.common.JsonWriter;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.StringJoiner;

/** Generates v2 requests for {@link ApiFuzzIT}. Not thread-safe. */
final class FuzzV2Requests {
    /** The mutating routes, each with the resource method that serves it. */
    enum Route {
        PUT_KEY("KeysResource.put", 30),
        POST_KEY("KeysResource.post", 6),
        DELETE_KEY("KeysResource.delete", 8),
        ADD_MEMBER("MembersResource.add", 6),
        UPDATE_MEMBER("MembersResource.update", 6),
        REMOVE_MEMBER("MembersResource.remove", 2),
        ENABLE_AUTH("AuthResource.enable", 1),
        DISABLE_AUTH("AuthResource.disable", 1),
        PUT_USER("AuthResource.putUser", 6),
        DELETE_USER("AuthResource.deleteUser", 2),
        PUT_ROLE("AuthResource.putRole", 6),
        DELETE_ROLE("AuthResource.deleteRole", 2);

        final String handler;

        /** Requests per round. */
        final int weight;

        Route(String handler, int weight) {
            this.handler = handler;
            this.weight = weight;
        }

        boolean changesMembership() {
            return handler.startsWith("MembersResource.");
        }
    }

    record Request(String method, String target, String contentType, String body) {}

    private static final String JSON = "application/json";
    private static final String FORM = "application/x-www-form-urlencoded";

    private final FuzzValues values;
    private final FuzzCluster cluster;

    FuzzV2Requests(FuzzValues values, FuzzCluster cluster) {
        this.values = values;
        this.cluster = cluster;
    }

    /** Returns a request that may be invalid, but never removes or isolates a running member. */
    Request next(Route route) {
        values.beginRequest();
        return switch (route) {
            case PUT_KEY -> new Request("PUT", randomKeyPath(), FORM, randomFormBody());
            case POST_KEY -> new Request("POST", randomKeyPath(), FORM, randomFormBody());
            case DELETE_KEY ->
                    new Request("DELETE", randomKeyPath() + "?" + randomOptions(), FORM, "");
            case ADD_MEMBER ->
                    new Request("POST", "/v2/members", JSON, memberJson(values.peerUrls()));
            case UPDATE_MEMBER -> {
                FuzzCluster.PeerUrlUpdate update = cluster.memberUpdate(values);
                yield new Request(
                        "PUT", memberPath(update.id()), JSON, memberJson(update.peerUrls()));
            }
            case REMOVE_MEMBER -> {
                long id = values.number(cluster.unstartedMemberId(values));
                yield new Request("DELETE", memberPath(id), JSON, "");
            }
            case ENABLE_AUTH -> new Request("PUT", "/v2/auth/enable", JSON, "");
            case DISABLE_AUTH -> new Request("DELETE", "/v2/auth/enable", JSON, "");
            case PUT_USER -> putUserRequest(randomName("u1", "u2"));
            case DELETE_USER ->
                    new Request(
                            "DELETE",
                            "/v2/auth/users/" + urlEncode(randomName("u1", "u2")),
                            JSON,
                            "");
            case PUT_ROLE -> putRoleRequest(randomName("r1", "r2", "guest"));
            case DELETE_ROLE ->
                    new Request(
                            "DELETE",
                            "/v2/auth/roles/" + urlEncode(randomName("r1", "r2")),
                            JSON,
                            "");
        };
    }

    private String randomKeyPath() {
        if (values.nextIsBorderline() && values.withPercentChance(30)) {
            return "/v2/keys"
                    + values.oneOf(
                            "",
                            "/",
                            "/%ff%fe",
                            "/%2e%2e/2/enabled",
                            "/a;b",
                            "/a".repeat(1000),
                            "/a".repeat(1001),
                            "/deep".repeat(1000));
        }
        return "/v2/keys/"
                + values.oneOf("", "", "d/", "d/e/")
                + urlEncode(randomName("a", "b", "d"));
    }

    /**
     * Returns one of the valid names, or a borderline name that is truncated to 70,000 characters.
     */
    private String randomName(String... validNames) {
        if (values.nextIsBorderline() && values.withPercentChance(15)) {
            return "n/".repeat(15_000) + "n";
        }
        String name = values.string(validNames);
        return name.substring(0, Math.min(name.length(), 70_000));
    }

    private String randomFormBody() {
        return (values.withPercentChance(75)
                        ? "value=" + urlEncode(values.string("1", "2")) + "&"
                        : "")
                + randomOptions();
    }

    private String randomOptions() {
        StringJoiner options = new StringJoiner("&");
        for (String flag :
                List.of("dir", "recursive", "prevExist", "refresh", "noValueOnSuccess")) {
            if (!values.withPercentChance(15)) continue;
            options.add(
                    flag
                            + "="
                            + (values.nextIsBorderline() ? "maybe" : values.withPercentChance(75)));
        }
        if (values.withPercentChance(35)) {
            options.add("ttl=" + randomNumber(values.withPercentChance(50) ? 1 : 600));
        }
        if (values.withPercentChance(8)) {
            options.add("prevIndex=" + randomNumber(values.nextInt(50)));
        }
        if (values.withPercentChance(10)) {
            options.add("prevValue=" + values.oneOf("1", "2", "", "%ff"));
        }
        return options.toString();
    }

    private String randomNumber(long validNumber) {
        long number = values.number(validNumber);
        return values.withPercentChance(80) ? Long.toUnsignedString(number) : Long.toString(number);
    }

    private static String memberPath(long id) {
        return "/v2/members/" + Long.toHexString(id);
    }

    private static String memberJson(List<String> peerUrls) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("peerURLs").beginArray();
        peerUrls.forEach(json::value);
        return json.endArray().endObject().toString();
    }

    private Request putUserRequest(String name) {
        String body =
                "{\"user\":%s,\"password\":%s,\"%s\":[%s]}"
                        .formatted(
                                quote(name),
                                randomJsonString("secret"),
                                values.oneOf("roles", "roles", "grant", "revoke"),
                                randomJsonString("r1", "r2"));
        return new Request("PUT", "/v2/auth/users/" + urlEncode(name), JSON, body);
    }

    private Request putRoleRequest(String name) {
        String body =
                "{\"role\":%s,\"%s\":{\"kv\":{\"read\":[%s],\"write\":[%s]}}}"
                        .formatted(
                                quote(name),
                                values.oneOf("permissions", "grant", "revoke"),
                                randomJsonString("/*", "/a", "/d/*"),
                                randomJsonString("/*", "/b", "/\\"));
        return new Request("PUT", "/v2/auth/roles/" + urlEncode(name), JSON, body);
    }

    private String randomJsonString(String... validStrings) {
        return values.nextIsBorderline() && values.withPercentChance(30)
                ? values.oneOf("\"\\ud800\"", "null", "1", "[[]]")
                : quote(values.string(validStrings));
    }

    private static String quote(String string) {
        return JsonWriter.goCompatible().value(string).toString();
    }

    private static String urlEncode(String string) {
        return URLEncoder.encode(string, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
