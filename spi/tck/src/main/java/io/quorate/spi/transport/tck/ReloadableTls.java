package io.quorate.spi.transport.tck;

import io.quorate.spi.transport.TransportTls;

import java.io.IOException;
import java.util.function.Consumer;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** A mutual TLS configuration that a test can change while a transport uses it. Thread-safe. */
final class ReloadableTls implements TransportTls {
    volatile boolean unreadable;
    volatile Consumer<SSLParameters> restriction = parameters -> {};
    private volatile TransportTls current;

    ReloadableTls() throws Exception {
        current = trustingOnly("all");
    }

    /** Replaces the certificate, and stops trusting the previous one. */
    void renew() throws Exception {
        current = trustingOnly("other");
    }

    private static TransportTls trustingOnly(String name) throws Exception {
        TestKeyPair keyPair = TestKeyPair.named(name);
        return keyPair.createTlsConfig(true, keyPair);
    }

    @Override
    public SSLContext server() throws IOException {
        if (unreadable) throw new IOException("the key is unreadable");
        return current.server();
    }

    @Override
    public SSLParameters serverParameters() {
        SSLParameters parameters = current.serverParameters();
        restriction.accept(parameters);
        return parameters;
    }

    @Override
    public SSLContext client() throws IOException {
        if (unreadable) throw new IOException("the key is unreadable");
        return current.client();
    }

    @Override
    public SSLParameters clientParameters() {
        SSLParameters parameters = current.clientParameters();
        restriction.accept(parameters);
        return parameters;
    }
}
