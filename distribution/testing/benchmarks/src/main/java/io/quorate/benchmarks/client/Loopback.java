package io.quorate.benchmarks.client;

import io.quorate.api.tls.ClientSslContexts;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Connects the benchmark's clients to members, with TLS once {@link #trust} has been called. */
public final class Loopback {
    private static volatile boolean secure;

    private Loopback() {}

    /** Makes all later connections of this JVM use TLS, and trust a PEM certificate. */
    public static void trust(Path certificate) throws IOException {
        try {
            HttpsURLConnection.setDefaultSSLSocketFactory(
                    ClientSslContexts.create(
                                    Optional.of(certificate),
                                    Optional.empty(),
                                    Optional.empty(),
                                    false)
                            .getSocketFactory());
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
        secure = true;
    }

    /** Returns the URL of a client port, without a path. */
    public static String url(int port) {
        return (secure ? "https" : "http") + "://127.0.0.1:" + port;
    }

    /** Opens a connection for HTTP/2. The timeout also applies to each read; 0 is none. */
    static Socket connect(int port, int timeoutMillis) throws IOException {
        var socket = new Socket();
        socket.connect(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeoutMillis);
        socket.setSoTimeout(timeoutMillis);
        socket.setTcpNoDelay(true);
        if (!secure) return socket;
        var tls =
                (SSLSocket)
                        HttpsURLConnection.getDefaultSSLSocketFactory()
                                .createSocket(socket, "127.0.0.1", port, true);
        SSLParameters parameters = tls.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        tls.setSSLParameters(parameters);
        tls.startHandshake();
        return tls;
    }
}
