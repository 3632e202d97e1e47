package io.quorate.api.tls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Supplier;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Layers TLS over each accepted connection with a socket factory. The JDK's server socket is tied
 * to one context, and so to its certificates and sessions. Thread-safe.
 */
final class LayeredSslServerSocket extends SSLServerSocket {
    private final SSLSocketFactory sockets;

    /** Only holds the settings of the accepted sockets. */
    private final SSLEngine settings;

    private LayeredSslServerSocket(SSLSocketFactory sockets, SSLEngine settings)
            throws IOException {
        this.sockets = sockets;
        this.settings = settings;
        // Bouncy Castle's engines start as clients.
        settings.setUseClientMode(false);
    }

    @Override
    public Socket accept() throws IOException {
        Socket plainSocket = super.accept();
        try {
            var socket = (SSLSocket) sockets.createSocket(plainSocket, null, true);
            socket.setUseClientMode(getUseClientMode());
            socket.setEnableSessionCreation(getEnableSessionCreation());
            socket.setSSLParameters(getSSLParameters());
            return socket;
        } catch (IOException e) {
            plainSocket.close();
            throw e;
        }
    }

    @Override
    public SSLParameters getSSLParameters() {
        return settings.getSSLParameters();
    }

    @Override
    public void setSSLParameters(SSLParameters value) {
        settings.setSSLParameters(value);
    }

    @Override
    public String[] getEnabledCipherSuites() {
        return settings.getEnabledCipherSuites();
    }

    @Override
    public void setEnabledCipherSuites(String[] value) {
        settings.setEnabledCipherSuites(value);
    }

    @Override
    public String[] getEnabledProtocols() {
        return settings.getEnabledProtocols();
    }

    @Override
    public void setEnabledProtocols(String[] value) {
        settings.setEnabledProtocols(value);
    }

    @Override
    public boolean getNeedClientAuth() {
        return settings.getNeedClientAuth();
    }

    @Override
    public void setNeedClientAuth(boolean value) {
        settings.setNeedClientAuth(value);
    }

    @Override
    public boolean getWantClientAuth() {
        return settings.getWantClientAuth();
    }

    @Override
    public void setWantClientAuth(boolean value) {
        settings.setWantClientAuth(value);
    }

    @Override
    public boolean getUseClientMode() {
        return settings.getUseClientMode();
    }

    @Override
    public void setUseClientMode(boolean value) {
        settings.setUseClientMode(value);
    }

    @Override
    public boolean getEnableSessionCreation() {
        return settings.getEnableSessionCreation();
    }

    @Override
    public void setEnableSessionCreation(boolean value) {
        settings.setEnableSessionCreation(value);
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return settings.getSupportedCipherSuites();
    }

    @Override
    public String[] getSupportedProtocols() {
        return settings.getSupportedProtocols();
    }

    /** Creates server sockets that start with the settings of a new engine. */
    static final class Factory extends SSLServerSocketFactory {
        private final SSLSocketFactory sockets;
        private final Supplier<SSLEngine> engines;

        Factory(SSLSocketFactory sockets, Supplier<SSLEngine> engines) {
            this.sockets = sockets;
            this.engines = engines;
        }

        @Override
        public ServerSocket createServerSocket() throws IOException {
            return new LayeredSslServerSocket(sockets, engines.get());
        }

        @Override
        public ServerSocket createServerSocket(int port) throws IOException {
            return createServerSocket(port, 0);
        }

        @Override
        public ServerSocket createServerSocket(int port, int backlog) throws IOException {
            return createServerSocket(port, backlog, null);
        }

        @Override
        public ServerSocket createServerSocket(int port, int backlog, @Nullable InetAddress address)
                throws IOException {
            ServerSocket socket = createServerSocket();
            try {
                socket.bind(new InetSocketAddress(address, port), backlog);
                return socket;
            } catch (IOException e) {
                socket.close();
                throw e;
            }
        }

        @Override
        public String[] getDefaultCipherSuites() {
            return sockets.getDefaultCipherSuites();
        }

        @Override
        public String[] getSupportedCipherSuites() {
            return sockets.getSupportedCipherSuites();
        }
    }
}
