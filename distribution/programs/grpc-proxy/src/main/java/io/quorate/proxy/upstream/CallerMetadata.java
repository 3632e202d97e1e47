package io.quorate.proxy.upstream;

import io.grpc.Metadata;
import io.quorate.api.proto.EtcdRelease;

/**
 * What a client's call brings along that members have to know (GP-12).
 *
 * @param token of the user who calls; empty for nobody
 * @param leaderRequired whether a member that knows no leader shall refuse the call
 * @param apiVersion what the client says it speaks; may be empty
 */
public record CallerMetadata(String token, boolean leaderRequired, String apiVersion) {
    /** The proxy itself, for what it asks on its own account. */
    public static final CallerMetadata PROXY = new CallerMetadata("", false, EtcdRelease.VERSION);

    private static final Metadata.Key<String> TOKEN = key("token");
    private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
    private static final Metadata.Key<String> HAS_LEADER = key("hasleader");
    private static final Metadata.Key<String> API_VERSION = key("client-api-version");

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    public static CallerMetadata of(Metadata headers) {
        String token = header(headers, TOKEN);
        return new CallerMetadata(
                token.isEmpty() ? header(headers, AUTHORIZATION) : token,
                "true".equals(headers.get(HAS_LEADER)),
                header(headers, API_VERSION));
    }

    private static String header(Metadata headers, Metadata.Key<String> key) {
        String value = headers.get(key);
        return value == null ? "" : value;
    }

    /** The same for a stream that this client shares with others. */
    public CallerMetadata forSharedStream() {
        return new CallerMetadata(token, leaderRequired, PROXY.apiVersion);
    }

    /** For the call to a member. */
    public Metadata toMetadata() {
        Metadata metadata = new Metadata();
        put(metadata, TOKEN, token);
        put(metadata, HAS_LEADER, leaderRequired ? "true" : "");
        put(metadata, API_VERSION, apiVersion);
        return metadata;
    }

    private static void put(Metadata metadata, Metadata.Key<String> key, String value) {
        if (!value.isEmpty()) {
            metadata.put(key, value);
        }
    }

    /** Without the token, which is a secret. */
    @Override
    public String toString() {
        return (token.isEmpty() ? "anybody" : "a user") + (leaderRequired ? " with a leader" : "");
    }
}
