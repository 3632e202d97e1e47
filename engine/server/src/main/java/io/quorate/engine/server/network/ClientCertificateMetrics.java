package io.quorate.engine.server.network;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.x509.CommonName;

import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * Exports when the certificate expires with which each user has last connected. Of more than 256
 * users, it keeps those whose certificates expire first. Thread-safe.
 */
public final class ClientCertificateMetrics {
    private static final int MAX_USERS = 256;
    private static final String EXPIRATION =
            "quorate_client_certificate_expiration_timestamp_seconds";
    private static final String LIFETIME = "quorate_client_certificate_lifetime_seconds";

    private final MetricRegistry metrics;
    private final Map<String, Long> expirationByUser = new HashMap<>();

    public ClientCertificateMetrics(MetricRegistry metrics) {
        this.metrics = metrics;
    }

    /** Records the verified certificate of a client. */
    public void observe(X509Certificate certificate) {
        CommonName.of(certificate)
                .ifPresent(user ->
                        observe(
                                user,
                                certificate.getNotBefore().toInstant().getEpochSecond(),
                                certificate.getNotAfter().toInstant().getEpochSecond()));
    }

    synchronized void observe(String user, long notBefore, long notAfter) {
        if (Long.valueOf(notAfter).equals(expirationByUser.put(user, notAfter))) return;
        metrics.gauge(
                        EXPIRATION,
                        "When the certificate expires with which a user has last connected.",
                        "user",
                        user)
                .set(notAfter);
        metrics.gauge(LIFETIME, "The validity period of that certificate.", "user", user)
                .set(notAfter - notBefore);
        if (expirationByUser.size() <= MAX_USERS) return;
        String latest =
                Collections.max(expirationByUser.entrySet(), Map.Entry.comparingByValue()).getKey();
        expirationByUser.remove(latest);
        metrics.remove(EXPIRATION, "user", latest);
        metrics.remove(LIFETIME, "user", latest);
    }
}
