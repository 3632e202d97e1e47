package io.quorate.api.client;

import io.quorate.api.client.ConnectionException.Reason;
import io.quorate.api.tls.ClientContext;
import io.quorate.api.tls.ServerNames;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Puts TLS with ALPN "h2" on a connected socket. */
final class TlsSockets {
    private TlsSockets() {}

    /**
     * Shakes hands, by the calling thread, under the socket's read timeout.
     *
     * @throws ConnectionException also when the files cannot be used, naming the file
     */
    static SSLSocket wrap(Socket socket, Endpoint endpoint, Optional<Tls> tls) throws IOException {
        SSLContext context;
        try {
            context = context(tls);
        } catch (IOException | GeneralSecurityException e) {
            throw new ConnectionException(
                    endpoint, Reason.INVALID_TLS_FILES, "TLS settings: " + e.getMessage(), e);
        }
        Optional<String> configured = tls.flatMap(Tls::serverName);
        String name = withoutDot(configured.orElse(endpoint.serverName()));
        SSLSocket secure =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(socket, name, endpoint.port(), true);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        if (tls.isEmpty() || !tls.get().insecureSkipVerify()) {
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
        }
        if (configured.isPresent() || endpoint.file().isEmpty()) {
            parameters.setServerNames(ServerNames.of(name));
        }
        secure.setSSLParameters(parameters);
        try {
            secure.startHandshake();
        } catch (IOException e) {
            boolean negotiated = "h2".equals(secure.getApplicationProtocol());
            throw ConnectionFailures.ofHandshake(endpoint, tls, negotiated, e);
        }
        if (!"h2".equals(secure.getApplicationProtocol())) {
            secure.close();
            throw new ConnectionException(
                    endpoint,
                    Reason.HANDSHAKE_FAILED,
                    "the server does not speak HTTP/2 (no ALPN h2)",
                    null);
        }
        return secure;
    }

    /** Names from DNS end with one; those in certificates and in SNI do not. */
    private static String withoutDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    static SSLContext context(Optional<Tls> settings) throws IOException, GeneralSecurityException {
        return ClientContext.of(
                settings.flatMap(Tls::trustedCa),
                settings.flatMap(Tls::certificate),
                settings.flatMap(Tls::key),
                settings.map(Tls::insecureSkipVerify).orElse(false));
    }
}
