package io.quorate.transport.link;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.tls.UnixUrl;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportTls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIMatcher;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;

/** TLS on the sockets between members (TL-04). Methods block; any thread may call them. */
public final class PeerTls {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.link");

    private PeerTls() {}

    /** Shakes hands with the peer if its URL asks for TLS; else returns the socket as it is. */
    public static Socket connect(TransportEnv env, Socket raw, URI url, List<String> protocols)
            throws IOException {
        Optional<UnixUrl> local = UnixUrl.of(url.toString());
        if (!local.map(UnixUrl::secure).orElse("https".equals(url.getScheme()))) return raw;
        String host = local.map(UnixUrl::host).orElse(url.getHost());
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
                                .createSocket(raw, host, url.getPort(), true);
        SSLParameters parameters = env.tls().get().clientParameters();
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
        InputStream nothingReadYet = new ByteArrayInputStream(new byte[0]);
        SSLSocket secured =
                (SSLSocket) tls.server().getSocketFactory().createSocket(raw, nothingReadYet, true);
        SSLParameters parameters = tls.serverParameters();
        parameters.setApplicationProtocols(protocols);
        AskedName asked = new AskedName();
        parameters.setSNIMatchers(List.of(asked));
        secured.setSSLParameters(parameters);
        try {
            secured.startHandshake();
        } catch (IOException e) {
            // The fields are those of etcd's line (TL-20).
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("remote-addr", remote(raw));
            fields.put("server-name", asked.name);
            fields.put("error", String.valueOf(e.getMessage()));
            LOG.log(WARNING, "rejected connection on peer endpoint", fields);
            throw e;
        }
        return secured;
    }

    /** As Go prints addresses. */
    private static String remote(Socket raw) {
        String host = raw.getInetAddress().getHostAddress();
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + raw.getPort();
    }

    /** The name that a client asks for, which the session of a handshake that fails has lost. */
    private static final class AskedName extends SNIMatcher {
        private volatile String name = "";

        AskedName() {
            super(StandardConstants.SNI_HOST_NAME);
        }

        @Override
        public boolean matches(SNIServerName asked) {
            if (asked instanceof SNIHostName host) name = host.getAsciiName();
            return true;
        }
    }
}
