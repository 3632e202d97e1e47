package io.quorate.api.tls;

import io.quorate.api.tls.ReloadingSslSocketFactory.ContextFactory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.KeyManagementException;
import java.security.SecureRandom;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * The context that a transport gets. Each engine and socket starts with the member's parameters. It
 * comes from a new context, because a resumed session would skip the checks of the certificate.
 * Thread-safe.
 */
final class PeerSslContext extends SSLContext {
    private PeerSslContext(Spi spi) {
        super(spi, spi.prototype.getProvider(), "TLS");
    }

    static SSLContext of(ContextFactory contexts, SSLParameters parameters) throws IOException {
        return new PeerSslContext(new Spi(contexts, parameters));
    }

    private static final class Spi extends SSLContextSpi {
        private final ContextFactory contexts;
        private final SSLParameters parameters;

        /** Shows that the files are usable, and never has a connection. */
        private final SSLContext prototype;

        Spi(ContextFactory contexts, SSLParameters parameters) throws IOException {
            this.contexts = contexts;
            this.parameters = parameters;
            this.prototype = contexts.create();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return engineCreateSSLEngine(null, -1);
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(@Nullable String host, int port) {
            try {
                SSLEngine engine = contexts.create().createSSLEngine(host, port);
                engine.setSSLParameters(parameters);
                return engine;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return new ReloadingSslSocketFactory(contexts, parameters);
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return new LayeredSslServerSocket.Factory(
                    engineGetSocketFactory(), this::engineCreateSSLEngine);
        }

        @Override
        protected void engineInit(
                KeyManager[] keyManagers, TrustManager[] trustManagers, SecureRandom random)
                throws KeyManagementException {
            throw new KeyManagementException("the context is already initialized");
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return prototype.getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return prototype.getClientSessionContext();
        }
    }
}
