package io.quorate.api.tls;

import io.quorate.api.tls.ReloadingSslSocketFactory.ContextFactory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.function.UnaryOperator;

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
 * A long-lived context. Each engine and socket comes from the context for the current certificates,
 * and starts with the member's parameters. Thread-safe.
 */
final class ReloadingSslContext extends SSLContext {
    private ReloadingSslContext(Spi spi) {
        super(spi, TlsProvider.current(), "TLS");
    }

    /**
     * Creates a context.
     *
     * @param decorator wraps each engine
     * @param revocations watches each socket
     */
    static SSLContext of(
            ContextFactory contexts,
            SSLParameters parameters,
            UnaryOperator<SSLEngine> decorator,
            Optional<RevocationMonitor> revocations) {
        return new ReloadingSslContext(new Spi(contexts, parameters, decorator, revocations));
    }

    private static final class Spi extends SSLContextSpi {
        private final ContextFactory contexts;
        private final SSLParameters parameters;
        private final UnaryOperator<SSLEngine> decorator;
        private final Optional<RevocationMonitor> revocations;

        Spi(
                ContextFactory contexts,
                SSLParameters parameters,
                UnaryOperator<SSLEngine> decorator,
                Optional<RevocationMonitor> revocations) {
            this.revocations = revocations;
            this.contexts = contexts;
            this.parameters = parameters;
            this.decorator = decorator;
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return engineCreateSSLEngine(null, -1);
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(@Nullable String host, int port) {
            SSLEngine engine =
                    current()
                            .createSSLEngine(
                                    host == null || port < 0 ? host : ServerNames.peerHost(host),
                                    port);
            engine.setSSLParameters(parameters);
            return decorator.apply(engine);
        }

        private SSLContext current() {
            try {
                return contexts.create();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return new ReloadingSslSocketFactory(contexts, parameters, revocations);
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
            return current().getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return current().getClientSessionContext();
        }
    }
}
