package io.quorate.api.tls;

import io.quorate.api.common.PlatformThreadPool;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.KeyManagementException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.time.Duration;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * An {@link SSLContext} that creates each engine from a new context. See {@link
 * TlsContexts#listenerContext}.
 */
final class ReloadingSslContext extends SSLContext {
    private ReloadingSslContext(SSLContextSpi spi, Provider provider) {
        super(spi, provider, "TLS");
    }

    static SSLContext of(TlsContexts contexts, String rejectionMessage, Duration handshakeTimeout) {
        try {
            SSLContext defaultContext = SSLContext.getDefault();
            return new ReloadingSslContext(
                    new Spi(contexts, rejectionMessage, handshakeTimeout, defaultContext),
                    defaultContext.getProvider());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support TLS", e);
        }
    }

    private static final class Spi extends SSLContextSpi {
        private final TlsContexts contexts;
        private final String rejectionMessage;
        private final Duration handshakeTimeout;
        private final SSLContext defaultContext;
        // A reconnect storm would otherwise delay each step of every request by its whole backlog.
        private final PlatformThreadPool handshakes =
                new PlatformThreadPool("tls-handshake", Runtime.getRuntime().availableProcessors());

        Spi(
                TlsContexts contexts,
                String rejectionMessage,
                Duration handshakeTimeout,
                SSLContext defaultContext) {
            this.contexts = contexts;
            this.rejectionMessage = rejectionMessage;
            this.handshakeTimeout = handshakeTimeout;
            this.defaultContext = defaultContext;
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return engineCreateSSLEngine(null, -1);
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(@Nullable String host, int port) {
            try {
                SSLContext context = contexts.newServerContext();
                SSLEngine engine =
                        host == null
                                ? context.createSSLEngine()
                                : context.createSSLEngine(host, port);
                engine.setUseClientMode(false);
                return new ServerSslEngine(
                        engine,
                        contexts,
                        rejectionMessage,
                        handshakeTimeout,
                        handshakes.newOperation());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        protected void engineInit(
                KeyManager[] keyManagers, TrustManager[] trustManagers, SecureRandom random)
                throws KeyManagementException {
            throw new KeyManagementException("the context is already initialized");
        }

        // The remaining methods are for callers that only check whether TLS is available.

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return defaultContext.getSocketFactory();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return defaultContext.getServerSocketFactory();
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return defaultContext.getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return defaultContext.getClientSessionContext();
        }
    }
}
