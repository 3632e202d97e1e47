package io.quorate.api.http;

import io.grpc.Attributes;

import java.security.cert.Certificate;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Keys of connection attributes that handlers can read, in addition to {@code
 * io.grpc.Grpc.TRANSPORT_ATTR_REMOTE_ADDR}.
 */
public final class ConnectionAttributes {
    /**
     * The client's certificate chain, leaf first; absent without mutual TLS. Available from {@code
     * ServerCall.getAttributes()} and {@link HttpRequest#attributes()}.
     */
    public static final Attributes.Key<List<Certificate>> CERTIFICATES =
            Attributes.Key.create("io.quorate.api.http.certificates");

    /** Whether the connection uses TLS; absent if unknown. */
    public static final Attributes.Key<Boolean> ENCRYPTED =
            Attributes.Key.create("io.quorate.api.http.encrypted");

    /** Where a call's further tasks must run; absent if they may run on virtual threads. */
    public static final Attributes.Key<Executor> EXECUTOR =
            Attributes.Key.create("io.quorate.api.http.executor");

    private ConnectionAttributes() {}
}
