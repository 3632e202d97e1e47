package io.quorate.gateway;

import io.quorate.api.tls.ClientSslContexts;
import io.quorate.api.tls.ServerNames;
import io.quorate.cli.terminal.ExitException;

import java.io.IOException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Checks at start-up that an endpoint discovered through DNS is reachable and has a valid
 * certificate.
 */
interface EndpointValidator {
    /**
     * Validates an endpoint.
     *
     * @throws IOException if the endpoint must not be used
     */
    void validate(MemberEndpoint endpoint) throws IOException;

    /**
     * Returns a validator.
     *
     * @param trustedCaFile the CA bundle; if empty, only reachability is checked
     * @param domain the SRV domain; a certificate must be valid for it or for the endpoint's host
     */
    static EndpointValidator of(String trustedCaFile, String domain) {
        if (trustedCaFile.isEmpty()) return endpoint -> Dialer.dial(endpoint).close();
        try {
            SSLContext context =
                    ClientSslContexts.create(
                            Optional.of(Path.of(trustedCaFile)),
                            Optional.empty(),
                            Optional.empty(),
                            false);
            return endpoint -> handshake(endpoint, context, domain);
        } catch (IOException | GeneralSecurityException e) {
            throw new ExitException(
                    ExitException.ERROR,
                    "cannot use --trusted-ca-file " + trustedCaFile + ": " + e);
        }
    }

    private static void handshake(MemberEndpoint endpoint, SSLContext context, String domain)
            throws IOException {
        try (SocketChannel channel = Dialer.dial(endpoint);
                Socket plainSocket = channel.socket();
                SSLSocket tlsSocket =
                        (SSLSocket)
                                context.getSocketFactory()
                                        .createSocket(
                                                plainSocket,
                                                endpoint.host(),
                                                endpoint.port(),
                                                true)) {
            SSLParameters parameters = tlsSocket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            parameters.setServerNames(ServerNames.of(domain));
            tlsSocket.setSSLParameters(parameters);
            tlsSocket.startHandshake();
        } catch (SSLException e) {
            // The server is valid but requires a client certificate, which the clients present
            // themselves.
            if (!String.valueOf(e.getMessage()).contains("alert: bad_certificate")) throw e;
        }
    }
}
