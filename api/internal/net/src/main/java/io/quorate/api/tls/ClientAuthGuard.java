package io.quorate.api.tls;

import org.jspecify.annotations.Nullable;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Fails the handshake of a server that would not require a client certificate, by withholding its
 * key. No trust manager sees such a handshake, and applying any new {@code SSLParameters} turns
 * client authentication off. Thread-safe.
 */
final class ClientAuthGuard extends X509ExtendedKeyManager {
    private final X509ExtendedKeyManager delegate;

    ClientAuthGuard(X509ExtendedKeyManager delegate) {
        this.delegate = delegate;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return socket instanceof SSLSocket tlsSocket && tlsSocket.getNeedClientAuth()
                ? delegate.chooseServerAlias(keyType, issuers, socket)
                : null;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal[] issuers, SSLEngine engine) {
        return engine.getNeedClientAuth()
                ? delegate.chooseEngineServerAlias(keyType, issuers, engine)
                : null;
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal[] issuers, Socket socket) {
        return delegate.chooseClientAlias(keyTypes, issuers, socket);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return delegate.chooseEngineClientAlias(keyTypes, issuers, engine);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
        return delegate.getServerAliases(keyType, issuers);
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
        return delegate.getClientAliases(keyType, issuers);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return delegate.getCertificateChain(alias);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        return delegate.getPrivateKey(alias);
    }
}
