package io.quorate.engine.service.pipeline;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.quorate.api.http.ConnectionAttributes;

import org.jspecify.annotations.Nullable;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The unverified credentials of a request. A token takes precedence over a certificate. Immutable.
 */
public final class Credentials {
    /** The credentials of an anonymous client. */
    public static final Credentials NONE = new Credentials(null, null);

    private static final String BEARER_PREFIX = "Bearer ";
    private static final Metadata.Key<String> TOKEN_HEADER = header("token");
    private static final Metadata.Key<String> AUTHORIZATION_HEADER = header("authorization");

    /**
     * Marks a request from a gRPC gateway, whose certificate identifies the gateway and not the
     * user.
     */
    private static final Metadata.Key<String> GATEWAY_HEADER = header("grpcgateway-accept");

    /** The headers that {@link #of} reads. */
    public static final List<Metadata.Key<String>> HEADERS =
            List.of(TOKEN_HEADER, AUTHORIZATION_HEADER, GATEWAY_HEADER);

    final @Nullable String token;
    final @Nullable X509Certificate certificate;

    private Credentials(@Nullable String token, @Nullable X509Certificate certificate) {
        this.token = token;
        this.certificate = certificate;
    }

    /** Returns credentials that consist of a token; {@link #NONE} if it is empty. */
    public static Credentials ofToken(String token) {
        return token.isEmpty() ? NONE : new Credentials(token, null);
    }

    /** Returns the credentials of a gRPC call: its token, or else its client certificate. */
    public static Credentials of(Metadata headers, Attributes connection) {
        String token = firstValue(headers, TOKEN_HEADER);
        if (token == null) token = firstValue(headers, AUTHORIZATION_HEADER);
        if (token != null) {
            return new Credentials(
                    token.regionMatches(true, 0, BEARER_PREFIX, 0, BEARER_PREFIX.length())
                            ? token.substring(BEARER_PREFIX.length())
                            : token,
                    null);
        }
        List<Certificate> chain = connection.get(ConnectionAttributes.CERTIFICATES);
        return chain != null
                        && chain.getFirst() instanceof X509Certificate leaf
                        && !headers.containsKey(GATEWAY_HEADER)
                ? new Credentials(null, leaf)
                : NONE;
    }

    private static @Nullable String firstValue(Metadata headers, Metadata.Key<String> key) {
        Iterable<String> values = headers.getAll(key);
        return values == null ? null : values.iterator().next();
    }

    private static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
