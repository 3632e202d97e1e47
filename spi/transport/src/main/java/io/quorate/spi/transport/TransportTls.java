package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The peer TLS configuration of a member, which is both client and server to its peers. A transport
 * must obtain a new context for each connection, so that renewed certificates and revocations take
 * effect immediately. Thread-safe.
 *
 * <p>The server's contexts are safe without further configuration. Each engine, socket and server
 * socket starts with the parameters below, and resumes no session. No parameter turns off a check
 * of the peer: if the member requires client certificates and a connection does not, its handshake
 * fails. Other implementations, such as {@link #of}, rely on the parameters, so a transport must
 * apply them to each connection. It must not weaken them, or enable other protocol versions or
 * cipher suites.
 *
 * <p>The server closes a socket from these contexts when the peer's certificate is revoked. It
 * cannot close the connection of an engine.
 *
 * <p>The contexts come from the member's JSSE provider. It may compute handshakes without delegated
 * tasks, and may throw {@link UnsupportedOperationException} if a socket is created with consumed
 * input other than null. Close both directions of an engine, which can hold native memory.
 *
 * <p>{@code bin/etcd} refuses TLS renegotiation in the whole process. An embedded member cannot
 * change its JVM's settings, so a transport should disable all cipher suites of a connection after
 * its handshake, as the built-in transports do.
 */
@Stable(since = "1.0")
public interface TransportTls {
    /**
     * Returns the context for one inbound connection. A client certificate must match the client's
     * IP address. Pass that address as a literal to {@link SSLContext#createSSLEngine(String,
     * int)}, or the loopback address for a Unix domain socket; without it, the certificate is
     * rejected.
     *
     * @throws IOException if the certificate or key is no longer usable; the transport must close
     *     the connection
     */
    SSLContext server() throws IOException;

    /**
     * Returns the context for one outbound connection. The host name of the peer URL is verified,
     * except with {@code --peer-auto-tls} or a shared secret. Pass it when creating the engine or
     * socket; without it, the server's certificate is rejected.
     *
     * @throws IOException if the certificate or key is no longer usable; the connection attempt
     *     fails
     */
    SSLContext client() throws IOException;

    /**
     * Returns the protocol versions, cipher suites and client authentication setting for inbound
     * connections. The caller may modify the result.
     */
    SSLParameters serverParameters();

    /**
     * Returns the protocol versions and cipher suites for outbound connections. The caller may
     * modify the result.
     */
    SSLParameters clientParameters();

    /**
     * Returns a configuration with fixed contexts and the JVM's default protocol versions and
     * cipher suites, for tests. The contexts are returned as they are, so the caller must apply the
     * parameters.
     *
     * @param clientAuth whether inbound connections must present a client certificate
     */
    static TransportTls of(SSLContext server, SSLContext client, boolean clientAuth) {
        return new TransportTls() {
            @Override
            public SSLContext server() {
                return server;
            }

            @Override
            public SSLContext client() {
                return client;
            }

            @Override
            public SSLParameters serverParameters() {
                SSLParameters parameters = server.getDefaultSSLParameters();
                parameters.setNeedClientAuth(clientAuth);
                return parameters;
            }

            @Override
            public SSLParameters clientParameters() {
                SSLParameters parameters = client.getDefaultSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                return parameters;
            }
        };
    }
}
