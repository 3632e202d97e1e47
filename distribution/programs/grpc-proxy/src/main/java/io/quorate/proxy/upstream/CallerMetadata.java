package io.quorate.proxy.upstream;

import io.grpc.Metadata;
import io.quorate.api.common.EtcdRelease;

/**
 * The metadata of a client's RPC that is forwarded to members.
 *
 * @param token the auth token, or empty for an anonymous client
 * @param leaderRequired whether a member without a leader must reject the RPC
 * @param apiVersion the client's API version; may be empty
 */
public record CallerMetadata(String token, boolean leaderRequired, String apiVersion) {
    /** Metadata for the proxy's own requests. */
    public static final CallerMetadata PROXY = new CallerMetadata("", false, EtcdRelease.VERSION);

    private static final Metadata.Key<String> TOKEN = asciiKey("token");
    private static final Metadata.Key<String> AUTHORIZATION = asciiKey("authorization");
    private static final Metadata.Key<String> HAS_LEADER = asciiKey("hasleader");
    private static final Metadata.Key<String> API_VERSION = asciiKey("client-api-version");

    private static Metadata.Key<String> asciiKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    public static CallerMetadata of(Metadata headers) {
        String token = headerOrEmpty(headers, TOKEN);
        return new CallerMetadata(
                token.isEmpty() ? headerOrEmpty(headers, AUTHORIZATION) : token,
                "true".equals(headers.get(HAS_LEADER)),
                headerOrEmpty(headers, API_VERSION));
    }

    private static String headerOrEmpty(Metadata headers, Metadata.Key<String> key) {
        String value = headers.get(key);
        return value == null ? "" : value;
    }

    /**
     * Returns a copy with the proxy's API version, so that clients of different versions can share
     * a stream.
     */
    public CallerMetadata forSharedStream() {
        return new CallerMetadata(token, leaderRequired, PROXY.apiVersion);
    }

    /** Returns the headers for the upstream RPC. */
    public Metadata toMetadata() {
        Metadata metadata = new Metadata();
        putIfNotEmpty(metadata, TOKEN, token);
        putIfNotEmpty(metadata, HAS_LEADER, leaderRequired ? "true" : "");
        putIfNotEmpty(metadata, API_VERSION, apiVersion);
        return metadata;
    }

    private static void putIfNotEmpty(Metadata metadata, Metadata.Key<String> key, String value) {
        if (!value.isEmpty()) {
            metadata.put(key, value);
        }
    }

    /** Returns a description without the token, which is a secret. */
    @Override
    public String toString() {
        return (token.isEmpty() ? "anonymous" : "authenticated")
                + (leaderRequired ? ", leader required" : "");
    }
}
