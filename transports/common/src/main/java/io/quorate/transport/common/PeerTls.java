package io.quorate.transport.common;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ServerNames;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportTls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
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

/** TLS on the sockets between members (TL-04). Methods block; any thread may call them. */
public final class PeerTls {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    private PeerTls() {}

    /** Shakes hands with the peer if its URL asks for TLS; else returns the socket as it is. */
    public static Socket connect(
            TransportEnv env, Socket raw, MemberUrl url, List<String> protocols)
            throws IOException {
        if (!url.isSecure()) return raw;
        String host = url.serverName();
        if (env.tls().isEmpty()) {
            throw new IOException(
                    url
                            + " asks for TLS, but this member has no keys; give --peer-cert-file,"
                            + " --peer-key-file and --peer-trusted-ca-file");
        }
        SSLSocket tlsSocket =
                (SSLSocket)
                        env.tls()
                                .get()
                                .client()
                                .getSocketFactory()
                                .createSocket(raw, host, url.port(), true);
        SSLParameters parameters = env.tls().get().clientParameters();
        if (parameters.getServerNames() == null && !url.isUnixSocket()) {
            parameters.setServerNames(ServerNames.of(host));
        }
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(protocols.toArray(String[]::new));
        tlsSocket.setSSLParameters(parameters);
        tlsSocket.startHandshake();
        return tlsSocket;
    }

    /**
     * TLS 1.3 tells a client only after the handshake that its certificate is refused, when the
     * first thing that it wrote has perhaps met a closed connection.
     */
    public static IOException explainFailure(Socket tlsSocket, IOException e) {
        if (!(tlsSocket instanceof SSLSocket)) return e;
        String alert = String.valueOf(e.getMessage());
        if (e instanceof SocketException) {
            try {
                tlsSocket.getInputStream().read();
            } catch (SSLException alertException) {
                alert = alertException.getMessage();
            } catch (IOException ignored) {
                return e;
            }
        }
        if (!alert.contains("certificate") && !alert.contains("unknown_ca")) return e;
        return new SSLException(
                "the peer does not take this member's certificate; its log says why (%s)"
                        .formatted(alert),
                e);
    }

    /** Shakes hands with a client; the log tells of one that is refused. */
    public static Socket accept(TransportEnv env, Socket raw, String... protocols)
            throws IOException {
        TransportTls tls = env.tls().orElseThrow();
        SSLSocketFactory sockets = tls.server().getSocketFactory();
        SSLParameters parameters = tls.serverParameters();
        parameters.setApplicationProtocols(protocols);
        byte[] clientHello = {};
        try {
            clientHello = ServerNames.readFirstRecord(raw.getInputStream());
            SSLSocket tlsSocket =
                    (SSLSocket)
                            sockets.createSocket(raw, new ByteArrayInputStream(clientHello), true);
            tlsSocket.setSSLParameters(parameters);
            tlsSocket.startHandshake();
            return tlsSocket;
        } catch (IOException e) {
            // The fields are those of etcd's line (TL-20).
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("remote-addr", remoteAddress(raw));
            fields.put("server-name", ServerNames.fromClientHello(ByteBuffer.wrap(clientHello)));
            fields.put("error", String.valueOf(e.getMessage()));
            LOG.log(WARNING, "rejected connection on peer endpoint", fields);
            throw e;
        }
    }

    /** As Go prints addresses. */
    private static String remoteAddress(Socket raw) {
        return MemberUrl.hostPort(raw.getInetAddress().getHostAddress(), raw.getPort());
    }
}
