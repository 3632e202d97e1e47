package io.quorate.api.client.rpc;

import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.connection.ConnectionException.Reason;
import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.tls.ClientSslContexts;
import io.quorate.api.tls.ServerNames;
import io.quorate.api.tls.TlsProvider;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Layers TLS with the ALPN protocol {@code h2} over a connected socket. Thread-safe. */
public final class TlsSockets {
    private final Optional<ClientTlsConfig> tls;
    private final ClientSslContexts contexts;

    TlsSockets(Optional<ClientTlsConfig> tls) {
        this.tls = tls;
        this.contexts = contextsOf(tls.orElseGet(() -> ClientTlsConfig.builder().build()));
    }

    /** Returns a source of contexts that loads the private key again only when its files change. */
    public static ClientSslContexts contextsOf(ClientTlsConfig files) {
        return new ClientSslContexts(
                files.trustedCa(),
                files.certificate(),
                files.key(),
                files.keyPassphraseFile(),
                files.insecureSkipVerify());
    }

    Optional<ClientTlsConfig> config() {
        return tls;
    }

    /**
     * Performs the handshake on the calling thread, subject to the socket's read timeout.
     *
     * @throws ConnectionException if the handshake fails, or if a configured file is unusable, in
     *     which case the message names the file
     */
    SSLSocket wrap(Socket socket, ClientEndpoint endpoint) throws IOException {
        SSLContext context;
        try {
            Optional<SSLContext> given = tls.flatMap(ClientTlsConfig::sslContext);
            context = given.isPresent() ? given.get() : contexts.create();
        } catch (IOException | GeneralSecurityException e) {
            throw new ConnectionException(
                    endpoint.displayAddress(),
                    Reason.INVALID_TLS_FILES,
                    "TLS settings: " + e.getMessage(),
                    e);
        }
        Optional<String> configuredName = tls.flatMap(ClientTlsConfig::serverName);
        String serverName = stripTrailingDot(configuredName.orElse(endpoint.serverName()));
        SSLSocket tlsSocket =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(
                                        socket,
                                        ServerNames.peerHost(serverName),
                                        endpoint.port(),
                                        true);
        SSLParameters parameters = tlsSocket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        if (tls.isEmpty() || !tls.get().insecureSkipVerify()) {
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
        }
        if (configuredName.isPresent() || endpoint.unixSocket().isEmpty()) {
            parameters.setServerNames(ServerNames.of(serverName));
        }
        tlsSocket.setSSLParameters(parameters);
        try {
            TlsProvider.handshake(tlsSocket);
        } catch (IOException e) {
            boolean alpnNegotiated = "h2".equals(tlsSocket.getApplicationProtocol());
            throw ConnectionFailures.fromHandshake(endpoint, tls, alpnNegotiated, e);
        }
        if (!"h2".equals(tlsSocket.getApplicationProtocol())) {
            tlsSocket.close();
            throw new ConnectionException(
                    endpoint.displayAddress(),
                    Reason.HANDSHAKE_FAILED,
                    "the server does not speak HTTP/2 (no ALPN h2)",
                    null);
        }
        return tlsSocket;
    }

    /**
     * Removes the trailing dot that a DNS name may have, because names in certificates and SNI have
     * none.
     */
    private static String stripTrailingDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }
}
