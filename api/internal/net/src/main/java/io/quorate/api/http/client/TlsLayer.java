package io.quorate.api.http.client;

import io.quorate.api.tls.ClientSslContexts;
import io.quorate.api.tls.PeerRouting;
import io.quorate.api.tls.ServerNames;
import io.quorate.api.tls.TlsContexts;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Layers TLS over a connected socket. The client then enables host name verification and performs
 * the handshake. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface TlsLayer {
    /** Trusts the system's certificate authorities and presents no client certificate. */
    TlsLayer DEFAULT =
            of(
                    () ->
                            ClientSslContexts.create(
                                    Optional.empty(), Optional.empty(), Optional.empty(), false),
                    Optional.empty());

    /** Creates the TLS context of one connection, for example from PEM files. */
    @FunctionalInterface
    interface ContextFactory {
        SSLContext create() throws IOException, GeneralSecurityException;
    }

    /**
     * Returns a client socket whose handshake has not begun.
     *
     * @param host the name or address that the server's certificate must have
     * @throws GeneralSecurityException if a key or certificate cannot be used
     */
    SSLSocket wrap(Socket socket, String host, int port)
            throws IOException, GeneralSecurityException;

    /** Returns how to dial an {@code http} URL. */
    default PeerRouting routing() {
        return PeerRouting.BY_SCHEME;
    }

    /** Returns the layer for a member's requests to its peers, given its peer contexts, if any. */
    static TlsLayer forPeers(Optional<TlsContexts> tls) {
        if (tls.isEmpty()) return DEFAULT;
        TlsLayer layer = of(tls.get().clientSocketFactory());
        return new TlsLayer() {
            @Override
            public SSLSocket wrap(Socket socket, String host, int port)
                    throws IOException, GeneralSecurityException {
                return layer.wrap(socket, host, port);
            }

            @Override
            public PeerRouting routing() {
                return tls.get().routing();
            }
        };
    }

    /**
     * Returns a layer that creates a new TLS context for every connection.
     *
     * @param serverName the name that the server's certificate must match; if empty, the host of
     *     the URL is used
     */
    static TlsLayer of(ContextFactory contextFactory, Optional<String> serverName) {
        return (socket, host, port) ->
                of(contextFactory.create().getSocketFactory())
                        .wrap(socket, serverName.orElse(host), port);
    }

    /** Returns a layer that uses the given factory for every connection. */
    static TlsLayer of(SSLSocketFactory factory) {
        return (socket, host, port) -> {
            SSLSocket tlsSocket =
                    (SSLSocket)
                            factory.createSocket(socket, ServerNames.peerHost(host), port, true);
            SSLParameters parameters = tlsSocket.getSSLParameters();
            // The JDK omits SNI for a name without a dot or with an underscore; Go sends it.
            // Port 0 is a Unix domain socket, whose file name need not be a host name.
            if (parameters.getServerNames() == null && port != 0) {
                parameters.setServerNames(ServerNames.of(host));
                tlsSocket.setSSLParameters(parameters);
            }
            return tlsSocket;
        };
    }
}
