package io.quorate.engine.node;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;

import javax.net.ssl.SSLSocketFactory;

/**
 * Leads a {@link javax.net.ssl.HttpsURLConnection} to one address of its host. That takes a socket
 * without TLS from here, connects it, and has TLS put over it.
 */
final class PinnedSockets extends SSLSocketFactory {
    private final SSLSocketFactory tls;
    private final InetAddress address;

    PinnedSockets(SSLSocketFactory tls, InetAddress address) {
        this.tls = tls;
        this.address = address;
    }

    @Override
    public Socket createSocket() {
        return new Socket() {
            @Override
            public void connect(SocketAddress wanted, int millis) throws IOException {
                int port = ((InetSocketAddress) wanted).getPort();
                super.connect(new InetSocketAddress(address, port), millis);
            }
        };
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean owned)
            throws IOException {
        return tls.createSocket(plain, host, port, owned);
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return tls.createSocket(address, port);
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress from, int fromPort)
            throws IOException {
        return tls.createSocket(address, port, from, fromPort);
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return tls.createSocket(address, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
            throws IOException {
        return tls.createSocket(address, port, from, fromPort);
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return tls.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return tls.getSupportedCipherSuites();
    }
}
