package io.quorate.api.tls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Creates each socket from the current context, and applies parameters to it. Thread-safe. */
final class ReloadingSslSocketFactory extends SSLSocketFactory {
    private final ContextFactory contexts;
    private final SSLParameters parameters;
    private final Optional<RevocationMonitor> revocations;

    /** Returns the context for one connection. */
    interface ContextFactory {
        SSLContext create() throws IOException;
    }

    ReloadingSslSocketFactory(
            ContextFactory contexts,
            SSLParameters parameters,
            Optional<RevocationMonitor> revocations) {
        this.revocations = revocations;
        this.contexts = contexts;
        this.parameters = parameters;
    }

    private SSLSocketFactory currentFactory() throws IOException {
        return contexts.create().getSocketFactory();
    }

    private Socket configure(Socket rawSocket, Socket socket) {
        ((SSLSocket) socket).setSSLParameters(parameters);
        revocations.ifPresent(monitor -> monitor.watch(rawSocket, (SSLSocket) socket));
        return socket;
    }

    @Override
    public Socket createSocket() throws IOException {
        Socket socket = currentFactory().createSocket();
        return configure(socket, socket);
    }

    @Override
    public Socket createSocket(
            Socket acceptedSocket, @Nullable InputStream consumed, boolean autoClose)
            throws IOException {
        if (consumed != null) {
            return configure(
                    acceptedSocket,
                    currentFactory().createSocket(acceptedSocket, consumed, autoClose));
        }
        // Every provider has this method.
        String host = acceptedSocket.getInetAddress().getHostAddress();
        var socket =
                (SSLSocket)
                        currentFactory()
                                .createSocket(
                                        acceptedSocket, host, acceptedSocket.getPort(), autoClose);
        socket.setUseClientMode(false);
        return configure(acceptedSocket, socket);
    }

    @Override
    public Socket createSocket(Socket connectedSocket, String host, int port, boolean autoClose)
            throws IOException {
        return configure(
                connectedSocket,
                currentFactory()
                        .createSocket(
                                connectedSocket, ServerNames.peerHost(host), port, autoClose));
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        Socket plainSocket = new Socket(host, port);
        return createSocket(plainSocket, host, port, true);
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localAddress, int localPort)
            throws IOException {
        return createSocket(new Socket(host, port, localAddress, localPort), host, port, true);
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return createSocket(host.getHostAddress(), port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localAddress, int localPort)
            throws IOException {
        return createSocket(host.getHostAddress(), port, localAddress, localPort);
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return defaultFactory().getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return defaultFactory().getSupportedCipherSuites();
    }

    private static SSLSocketFactory defaultFactory() {
        return (SSLSocketFactory) SSLSocketFactory.getDefault();
    }
}
