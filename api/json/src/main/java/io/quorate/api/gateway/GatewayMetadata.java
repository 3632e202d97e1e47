package io.quorate.api.gateway;

import io.grpc.Metadata;
import io.quorate.api.http.HttpRequest;

import java.util.Base64;

/**
 * Converts HTTP request headers to gRPC metadata: the {@code Authorization} header, and all headers
 * with the prefix {@code Grpc-Metadata-}.
 */
final class GatewayMetadata {
    /** Headers with this prefix are forwarded without it. */
    private static final String METADATA_HEADER_PREFIX = "grpc-metadata-";

    private static final Metadata.Key<String> AUTHORIZATION = asciiKey("authorization");

    /**
     * Marks a request as coming from the gateway. Services then do not derive the user from the
     * connection's client certificate.
     */
    private static final Metadata.Key<String> GATEWAY_MARKER = asciiKey("grpcgateway-accept");

    private GatewayMetadata() {}

    static Metadata fromRequest(HttpRequest request) {
        Metadata metadata = new Metadata();
        metadata.put(GATEWAY_MARKER, "application/json");
        request.forEachHeader((name, value) -> {
            if (name.equals("authorization")) {
                metadata.put(AUTHORIZATION, value);
            } else if (name.startsWith(METADATA_HEADER_PREFIX)) {
                putIfValid(metadata, name.substring(METADATA_HEADER_PREFIX.length()), value);
            }
        });
        return metadata;
    }

    /** Skips entries that are not valid gRPC metadata, as grpc-gateway does. */
    private static void putIfValid(Metadata metadata, String name, String value) {
        try {
            if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                metadata.put(
                        Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER),
                        Base64.getDecoder().decode(value));
            } else if (value.chars().allMatch(c -> c >= ' ' && c < 0x7f)) {
                metadata.put(asciiKey(name), value);
            }
        } catch (IllegalArgumentException e) {
            // Invalid metadata name or base64 value.
        }
    }

    private static Metadata.Key<String> asciiKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
