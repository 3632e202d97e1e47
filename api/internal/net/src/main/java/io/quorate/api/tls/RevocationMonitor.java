package io.quorate.api.tls;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.tls.pem.RevocationLists;

import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Set;

import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/** Checks established connections against the current revocation lists. Thread-safe. */
final class RevocationMonitor {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    private static final Duration INTERVAL = Duration.ofMillis(500);

    private final RevocationLists lists;
    private volatile Reading latest = new Reading(Set.of(), System.nanoTime());

    private record Reading(Set<BigInteger> serials, long expiresNanos) {}

    RevocationMonitor(RevocationLists lists) {
        this.lists = lists;
    }

    /** Returns whether a connection with this chain must be closed, and logs that. */
    boolean isRevoked(Certificate[] chain) {
        Set<BigInteger> serials = recentSerials();
        for (Certificate certificate : chain) {
            var x509 = (X509Certificate) certificate;
            if (!serials.contains(x509.getSerialNumber())) continue;
            LOG.log(
                    WARNING,
                    "closing a connection whose certificate has been revoked",
                    LogFields.of(
                            "subject",
                            x509.getSubjectX500Principal().getName(),
                            "serial-number",
                            x509.getSerialNumber().toString(16)));
            return true;
        }
        return false;
    }

    /** Reads the file about once per interval, however many connections there are. */
    private Set<BigInteger> recentSerials() {
        Reading reading = latest;
        if (System.nanoTime() - reading.expiresNanos < 0) return reading.serials;
        Set<BigInteger> serials;
        try {
            serials = lists.revokedSerials();
        } catch (IOException e) {
            // A damaged file must not disconnect a whole cluster. New connections report it.
            serials = Set.of();
        }
        latest = new Reading(serials, System.nanoTime() + INTERVAL.toNanos());
        return serials;
    }

    /**
     * Closes a connection once the other end's certificate is revoked.
     *
     * @param rawSocket the underlying socket, which unlike the TLS socket never blocks on close
     * @param tlsSocket must not have begun its handshake
     */
    void watch(Socket rawSocket, SSLSocket tlsSocket) {
        Thread.Builder thread = MemberScope.virtualThread().name("tls-revocation");
        tlsSocket.addHandshakeCompletedListener(
                event -> thread.start(() -> closeWhenRevoked(rawSocket, event.getSession())));
    }

    private void closeWhenRevoked(Socket rawSocket, SSLSession session) {
        try (rawSocket) {
            Certificate[] chain = session.getPeerCertificates();
            while (!rawSocket.isClosed() && !isRevoked(chain)) Thread.sleep(INTERVAL);
        } catch (IOException | InterruptedException e) {
            LOG.log(DEBUG, "closed a connection whose certificate cannot be checked", e);
        }
    }
}
