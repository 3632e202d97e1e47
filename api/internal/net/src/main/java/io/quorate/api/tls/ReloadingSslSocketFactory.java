package io.quorate.api.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;

import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Creates each socket from a new context. See {@link TlsContexts#clientSocketFactory}. */
final class ReloadingSslSocketFactory extends SSLSocketFactory {
    private final TlsContexts contexts;

    ReloadingSslSocketFactory(TlsContexts contexts) {
        this.contexts = contexts;
    }

    @Override
    public Socket createSocket(Socket connectedSocket, String host, int port, boolean autoClose)
            throws IOException {
        SSLSocketFactory factory = contexts.newClientContext().getSocketFactory();
        SSLSocket socket = (SSLSocket) factory.createSocket(connectedSocket, host, port, autoClose);
        socket.setSSLParameters(contexts.clientParameters());
        return socket;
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
