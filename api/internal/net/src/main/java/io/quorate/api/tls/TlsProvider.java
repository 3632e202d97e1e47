package io.quorate.api.tls;

import io.quorate.api.common.PlatformThreadPool;
import io.quorate.api.optional.TokenKeys;
import io.quorate.api.tls.x509.InsecureTrustManager;
import io.quorate.api.tls.x509.KeyUsage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CertificateException;
import java.util.Objects;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/** The JVM's preferred JSSE provider, and the ways in which providers differ. Thread-safe. */
public final class TlsProvider {
    /** The system property with the bytes that a connection needs beyond one of the JDK. */
    public static final String CONNECTION_BYTES_PROPERTY = "quorate.tls.connectionBytes";

    private static final int TRIAL_BUFFER_BYTES = 128 << 10;
    private static final int MAX_TRIAL_STEPS = 64;

    private static final PlatformThreadPool SIGNERS = new PlatformThreadPool("tls-connect", 64);

    private TlsProvider() {}

    /** Returns the provider of new contexts. */
    public static Provider current() {
        try {
            return SSLContext.getInstance("TLS").getProvider();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support TLS", e);
        }
    }

    /** Returns whether a provider is the JDK's. */
    static boolean isJdk(Provider provider) {
        return provider.getName().equals("SunJSSE");
    }

    /** Returns why a handshake failed. Some providers give the reason only as a cause. */
    public static String describe(Throwable failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (!(cause instanceof CertificateException)) continue;
            String reason = String.valueOf(cause.getMessage());
            return message.contains(reason) ? message : reason;
        }
        // Bouncy Castle names only the alert that it sends.
        return message.equals("internal_error(80)") && failure.getCause() != null
                ? message + ": " + describe(failure.getCause())
                : message;
    }

    /** Returns whether the process has loaded a key from a PKCS #11 token. */
    public static boolean usesToken() {
        return Security.getProvider(TokenKeys.JCA_PROVIDER) != null;
    }

    /**
     * Performs the handshake of a socket, subject to its read timeout. As in Go, the connection
     * then fails if the other end renegotiates.
     */
    public static void handshake(SSLSocket socket) throws IOException {
        if (Thread.currentThread().isVirtual() && !isJdk(current()) && usesToken()) {
            // Below a native provider, waiting for a hung token would pin the carrier.
            SIGNERS.call(() -> {
                handshake(socket);
                return socket;
            });
            return;
        }
        try {
            socket.startHandshake();
            // Only the JDK renegotiates. It cannot without a cipher suite, but key updates work.
            if (isJdk(current())) socket.setEnabledCipherSuites(new String[0]);
        } catch (IOException e) {
            String reason = describe(e);
            throw reason.equals(e.getMessage()) || e.getCause() == null
                    ? e
                    : new SSLException(reason, e);
        } catch (AssertionError e) {
            // The FIPS module reports an operation that is not approved with a subclass.
            throw new SSLException(e.getMessage(), e);
        }
    }

    static SSLContext newContext(KeyManager keyManager, TrustManager trustManager)
            throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {keyManager}, new TrustManager[] {trustManager}, null);
        return context;
    }

    /**
     * Performs a handshake in memory, because a provider may parse a key that it cannot use. Does
     * nothing for the JDK's provider.
     *
     * @param certificate names the certificate in the error
     * @throws GeneralSecurityException if the handshake fails
     */
    static void requireUsable(
            SingleCertificateKeyManager keyManager, Path certificate, TlsPolicy policy)
            throws GeneralSecurityException {
        if (isJdk(current())) return;
        SSLContext context = newContext(keyManager, new InsecureTrustManager());
        SSLEngine client = context.createSSLEngine();
        SSLEngine server = context.createSSLEngine();
        client.setUseClientMode(true);
        server.setUseClientMode(false);

        ByteBuffer toServer = ByteBuffer.allocate(TRIAL_BUFFER_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(TRIAL_BUFFER_BYTES);
        ByteBuffer received = ByteBuffer.allocate(TRIAL_BUFFER_BYTES);
        try {
            KeyUsage.checkForProvider(keyManager.leaf());
            server.setSSLParameters(policy.parameters());
            client.setEnabledCipherSuites(server.getEnabledCipherSuites());
            for (int i = 0; received.position() == 0; i++) {
                if (i == MAX_TRIAL_STEPS) throw new SSLException("the handshake does not end");
                step(client, toClient, toServer, received);
                step(server, toServer, toClient, received);
            }
        } catch (SSLException | CertificateException | RuntimeException | AssertionError e) {
            throw new GeneralSecurityException(
                    "the TLS provider %s cannot use the certificate %s or its key (%s); check --cipher-suites, and the supported keys in docs/operations/cryptography.md"
                            .formatted(context.getProvider().getName(), certificate, describe(e)),
                    e);
        }
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer received)
            throws SSLException {
        engine.wrap(ByteBuffer.allocate(1), out);
        engine.unwrap(in.flip(), received);
        in.compact();
        runTasks(engine);
    }

    static void runTasks(SSLEngine engine) {
        for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }
}
