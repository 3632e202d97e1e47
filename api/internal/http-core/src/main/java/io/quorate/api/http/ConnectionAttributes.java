package io.quorate.api.http;

import io.grpc.Attributes;

import java.security.cert.Certificate;
import java.util.List;

/**
 * What a handler can learn of its client beside {@code io.grpc.Grpc.TRANSPORT_ATTR_REMOTE_ADDR}.
 */
public final class ConnectionAttributes {
    /**
     * The client's certificate chain, its own first; absent without mutual TLS. In {@code
     * ServerCall.getAttributes()} on our mount.
     */
    public static final Attributes.Key<List<Certificate>> CERTIFICATES =
            Attributes.Key.create("io.quorate.api.http.certificates");

    /** Whether the connection is encrypted; absent where that is not known. */
    public static final Attributes.Key<Boolean> ENCRYPTED =
            Attributes.Key.create("io.quorate.api.http.encrypted");

    private ConnectionAttributes() {}
}
