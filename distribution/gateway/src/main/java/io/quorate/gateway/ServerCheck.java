package io.quorate.gateway;

import io.quorate.api.tls.ClientContext;
import io.quorate.api.tls.ServerNames;
import io.quorate.cli.Exit;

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
 * Finds out, once and before anything is forwarded, whether servers that DNS names are there, and
 * whether they are whom they should be.
 */
interface ServerCheck {
    /**
     * @throws IOException with the reason, when the server must not be used
     */
    void run(Remote remote) throws IOException;

    /**
     * @param trusted file of the certificates that vouch for the servers; when it is empty they
     *     need only be there
     * @param domain whose records name the servers; their certificates are for it or for their host
     */
    static ServerCheck of(String trusted, String domain) {
        if (trusted.isEmpty()) return remote -> Dialer.dial(remote).close();
        try {
            SSLContext context =
                    ClientContext.of(
                            Optional.of(Path.of(trusted)),
                            Optional.empty(),
                            Optional.empty(),
                            false);
            return remote -> shakeHands(remote, context, domain);
        } catch (IOException | GeneralSecurityException e) {
            throw new Exit(Exit.ERROR, "cannot use --trusted-ca-file " + trusted + ": " + e);
        }
    }

    private static void shakeHands(Remote remote, SSLContext context, String domain)
            throws IOException {
        try (SocketChannel channel = Dialer.dial(remote);
                Socket plain = channel.socket();
                SSLSocket secured =
                        (SSLSocket)
                                context.getSocketFactory()
                                        .createSocket(plain, remote.host(), remote.port(), true)) {
            SSLParameters parameters = secured.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            parameters.setServerNames(ServerNames.of(domain));
            secured.setSSLParameters(parameters);
            secured.startHandshake();
        } catch (SSLException e) {
            // The server is right, but wants a certificate too, which clients will show by
            // themselves.
            if (!String.valueOf(e.getMessage()).contains("alert: bad_certificate")) throw e;
        }
    }
}
