package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The peer TLS configuration of a member, which is both client and server to its peers. A transport
 * must obtain a new context for each connection, so that renewed certificates and revocations take
 * effect immediately. Thread-safe.
 */
@Stable(since = "1.0")
public interface TransportTls {
    /**
     * Returns the context for one inbound connection.
     *
     * @throws IOException if the certificate or key is no longer usable; the transport must close
     *     the connection
     */
    SSLContext server() throws IOException;

    /**
     * Returns the context for one outbound connection. The host name of the peer URL is verified.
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
     * cipher suites.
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
                return client.getDefaultSSLParameters();
            }
        };
    }
}
