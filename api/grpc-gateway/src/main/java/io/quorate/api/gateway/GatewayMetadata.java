package io.quorate.api.gateway;

import io.grpc.Metadata;
import io.quorate.api.http.HttpRequest;

import java.util.Base64;

/** What services see of a request's header: tokens, and what was sent for them by name. */
final class GatewayMetadata {
    /** Of a header field that is meant for the service under the rest of its name (GW-12). */
    private static final String PREFIX = "grpc-metadata-";

    private static final Metadata.Key<String> AUTHORIZATION = key("authorization");

    /**
     * Tells services that a gateway calls. What stands in the certificate of the connection then
     * names no user (SE-105).
     */
    private static final Metadata.Key<String> GATEWAY = key("grpcgateway-accept");

    private GatewayMetadata() {}

    static Metadata of(HttpRequest request) {
        Metadata metadata = new Metadata();
        metadata.put(GATEWAY, "application/json");
        request.forEachHeader((name, value) -> {
            if (name.equals("authorization")) {
                metadata.put(AUTHORIZATION, value);
            } else if (name.startsWith(PREFIX)) {
                put(metadata, name.substring(PREFIX.length()), value);
            }
        });
        return metadata;
    }

    /** As Go's gateway, it passes over what gRPC could not send. */
    private static void put(Metadata metadata, String name, String value) {
        try {
            if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                metadata.put(
                        Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER),
                        Base64.getDecoder().decode(value));
            } else if (value.chars().allMatch(c -> c >= ' ' && c < 0x7f)) {
                metadata.put(key(name), value);
            }
        } catch (IllegalArgumentException e) {
            // A name or a value that gRPC has not.
        }
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
