package io.quorate.transport.link;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.text.MemberUrl;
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
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.link");

    private PeerTls() {}

    /** Shakes hands with the peer if its URL asks for TLS; else returns the socket as it is. */
    public static Socket connect(
            TransportEnv env, Socket raw, MemberUrl url, List<String> protocols)
            throws IOException {
        if (!url.secure()) return raw;
        String host = url.serverName();
        if (env.tls().isEmpty()) {
            throw new IOException(
                    url
                            + " asks for TLS, but this member has no keys; give --peer-cert-file,"
                            + " --peer-key-file and --peer-trusted-ca-file");
        }
        SSLSocket secured =
                (SSLSocket)
                        env.tls()
                                .get()
                                .client()
                                .getSocketFactory()
                                .createSocket(raw, host, url.port(), true);
        SSLParameters parameters = env.tls().get().clientParameters();
        if (parameters.getServerNames() == null && !url.local()) {
            parameters.setServerNames(ServerNames.of(host));
        }
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(protocols.toArray(String[]::new));
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        return secured;
    }

    /**
     * TLS 1.3 tells a client only after the handshake that its certificate is refused, when the
     * first thing that it wrote has perhaps met a closed connection.
     */
    public static IOException explained(Socket secured, IOException e) {
        if (!(secured instanceof SSLSocket)) return e;
        String alert = String.valueOf(e.getMessage());
        if (e instanceof SocketException) {
            try {
                secured.getInputStream().read();
            } catch (SSLException told) {
                alert = told.getMessage();
            } catch (IOException nothing) {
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
        byte[] hello = {};
        try {
            hello = ServerNames.readFirstRecord(raw.getInputStream());
            SSLSocket secured =
                    (SSLSocket) sockets.createSocket(raw, new ByteArrayInputStream(hello), true);
            secured.setSSLParameters(parameters);
            secured.startHandshake();
            return secured;
        } catch (IOException e) {
            // The fields are those of etcd's line (TL-20).
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("remote-addr", remote(raw));
            fields.put("server-name", ServerNames.requestedIn(ByteBuffer.wrap(hello)));
            fields.put("error", String.valueOf(e.getMessage()));
            LOG.log(WARNING, "rejected connection on peer endpoint", fields);
            throw e;
        }
    }

    /** As Go prints addresses. */
    private static String remote(Socket raw) {
        return MemberUrl.hostPort(raw.getInetAddress().getHostAddress(), raw.getPort());
    }
}
