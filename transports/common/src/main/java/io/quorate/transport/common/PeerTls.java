package io.quorate.transport.common;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ServerNames;
import io.quorate.api.tls.TlsProvider;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportTls;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** TLS for peer connections. All methods block and are thread-safe. */
public final class PeerTls {
    private static final System.Logger LOG = LogFields.logger("io.quorate.transport.common");

    private static final int READ_BUFFER_BYTES = 32 << 10;

    private PeerTls() {}

    /**
     * Performs the client handshake if the URL uses TLS; otherwise returns the socket unchanged.
     */
    public static Socket connect(
            TransportEnv env, Socket rawSocket, MemberUrl url, List<String> alpnProtocols)
            throws IOException {
        if (!url.isSecure()) return rawSocket;
        String host = url.serverName();
        if (env.tls().isEmpty()) {
            throw new IOException(
                    url
                            + " requires TLS, but this member has no peer certificate; set"
                            + " --membership-secret-file, or --peer-cert-file, --peer-key-file"
                            + " and --peer-trusted-ca-file");
        }
        SSLSocket tlsSocket =
                (SSLSocket)
                        env.tls()
                                .get()
                                .client()
                                .getSocketFactory()
                                .createSocket(rawSocket, host, url.port(), true);
        SSLParameters parameters = env.tls().get().clientParameters();
        if (parameters.getServerNames() == null && !url.isUnixSocket()) {
            parameters.setServerNames(ServerNames.of(host));
        }
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(alpnProtocols.toArray(String[]::new));
        tlsSocket.setSSLParameters(parameters);
        startClientHandshake(tlsSocket);
        return tlsSocket;
    }

    /** The JDK reports an I/O error of a channel's socket only as the cause of a TLS error. */
    static void startClientHandshake(SSLSocket tlsSocket) throws IOException {
        try {
            TlsProvider.handshake(tlsSocket);
        } catch (IOException e) {
            if (e instanceof SocketException) {
                throw closedDuringHandshake(e, e);
            }
            if (!(e.getCause() instanceof IOException cause) || cause instanceof SSLException) {
                throw e;
            }
            throw closedDuringHandshake(cause, e);
        }
    }

    private static SSLException closedDuringHandshake(IOException cause, IOException failure) {
        return new SSLException(
                "the connection was closed during the TLS handshake; if the peer rejected this member's certificate, its log has the reason (%s)"
                        .formatted(cause),
                failure);
    }

    /**
     * Returns a clearer exception if the peer rejected this member's certificate. In TLS 1.3 the
     * alert arrives after the handshake, so the client's first write may only see a closed
     * connection.
     */
    public static IOException explainFailure(Socket tlsSocket, IOException e) {
        if (!(tlsSocket instanceof SSLSocket)) return e;
        String alert = String.valueOf(e.getMessage());
        if (e instanceof SocketException) {
            try {
                tlsSocket.getInputStream().read();
            } catch (IOException alertException) {
                alert = String.valueOf(alertException.getMessage());
            }
        }
        if (!alert.matches("(?is).*(certificate_|_certificate|unknown_ca).*")) return e;
        return new SSLException(
                "the peer rejected this member's certificate; see its log for the reason (%s)"
                        .formatted(alert),
                e);
    }

    /**
     * Performs the server handshake, and logs a warning if it fails. If the socket is from a
     * plaintext listener of {@link PeerListeners}, and the client begins no handshake, returns the
     * socket unchanged.
     */
    public static Socket accept(TransportEnv env, Socket rawSocket, String... alpnProtocols)
            throws IOException {
        if (rawSocket instanceof OptionalTlsSocket socket && !socket.beginsWithTls()) return socket;
        TransportTls tls = env.tls().orElseThrow();
        SSLSocketFactory socketFactory = tls.server().getSocketFactory();
        SSLParameters parameters = tls.serverParameters();
        parameters.setApplicationProtocols(alpnProtocols);
        byte[] clientHello = {};
        try {
            SSLSocket tlsSocket;
            try {
                InputStream in = bufferedInput(rawSocket);
                tlsSocket = (SSLSocket) socketFactory.createSocket(rawSocket, in, true);
                in.mark(READ_BUFFER_BYTES);
                clientHello = ServerNames.readFirstRecord(in);
                in.reset();
            } catch (UnsupportedOperationException e) {
                // Conscrypt reads only from the socket, so the server name is not logged.
                tlsSocket = (SSLSocket) socketFactory.createSocket(rawSocket, null, true);
            }
            tlsSocket.setSSLParameters(parameters);
            TlsProvider.handshake(tlsSocket);
            return tlsSocket;
        } catch (IOException e) {
            // The fields match etcd's log message.
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("remote-addr", remoteAddress(rawSocket));
            fields.put("server-name", ServerNames.fromClientHello(ByteBuffer.wrap(clientHello)));
            fields.put("error", TlsProvider.describe(e));
            // A peer that has given up on a slow handshake was not rejected.
            LOG.log(
                    e instanceof SocketException ? DEBUG : WARNING,
                    "rejected connection on peer endpoint",
                    fields);
            throw e;
        }
    }

    /**
     * Returns the input of a socket with a buffer. The JDK would otherwise make two system calls
     * per TLS record: one for its header and one for its body.
     */
    private static InputStream bufferedInput(Socket rawSocket) throws IOException {
        return new BufferedInputStream(rawSocket.getInputStream(), READ_BUFFER_BYTES) {
            @Override
            public void close() {
                // Called at the end of the input. The output may still be in use.
            }
        };
    }

    /** Formats the remote address as Go does. */
    private static String remoteAddress(Socket rawSocket) {
        return MemberUrl.hostPort(rawSocket.getInetAddress().getHostAddress(), rawSocket.getPort());
    }
}
