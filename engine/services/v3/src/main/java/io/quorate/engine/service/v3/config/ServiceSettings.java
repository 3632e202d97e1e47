package io.quorate.engine.service.v3.config;

import io.quorate.engine.auth.Passwords;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/**
 * Settings of the v3 services.
 *
 * @param maxRequestBytes the maximum request size; also the approximate chunk size of a streamed
 *     range
 * @param maxTxnOps the maximum number of compares, and of operations per branch, in a transaction
 * @param quotaBytes the storage quota reported by {@code Status}; negative if there is none
 * @param slowRequestThreshold unary requests that take longer are logged
 * @param watchProgressInterval the approximate interval between progress notifications for idle
 *     watches that request them; raised to {@link #MIN_WATCH_PROGRESS_INTERVAL} if lower
 * @param extensiveMetrics whether to record a latency histogram for every method
 * @param bcryptCost the cost factor for password hashes
 * @param certificateUser maps a verified client certificate to a user name, if it identifies one
 */
public record ServiceSettings(
        int maxRequestBytes,
        int maxTxnOps,
        long quotaBytes,
        Duration slowRequestThreshold,
        Duration watchProgressInterval,
        boolean extensiveMetrics,
        int bcryptCost,
        Function<X509Certificate, Optional<String>> certificateUser) {
    public static final int DEFAULT_MAX_REQUEST_BYTES = 1536 * 1024;
    public static final int DEFAULT_MAX_TXN_OPS = 128;
    public static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    public static final Duration DEFAULT_SLOW_REQUEST_THRESHOLD = Duration.ofMillis(300);
    public static final Duration DEFAULT_WATCH_PROGRESS_INTERVAL = Duration.ofMinutes(10);
    public static final Duration MIN_WATCH_PROGRESS_INTERVAL = Duration.ofMillis(100);

    public static final int DEFAULT_BCRYPT_COST = Passwords.DEFAULT_COST;

    /** etcd's defaults. */
    public static final ServiceSettings DEFAULT =
            new ServiceSettings(
                    DEFAULT_MAX_REQUEST_BYTES,
                    DEFAULT_MAX_TXN_OPS,
                    DEFAULT_QUOTA_BYTES,
                    DEFAULT_SLOW_REQUEST_THRESHOLD,
                    DEFAULT_WATCH_PROGRESS_INTERVAL,
                    false,
                    DEFAULT_BCRYPT_COST);

    /** Creates settings without certificate authentication. */
    public ServiceSettings(
            int maxRequestBytes,
            int maxTxnOps,
            long quotaBytes,
            Duration slowRequestThreshold,
            Duration watchProgressInterval,
            boolean extensiveMetrics,
            int bcryptCost) {
        this(
                maxRequestBytes,
                maxTxnOps,
                quotaBytes,
                slowRequestThreshold,
                watchProgressInterval,
                extensiveMetrics,
                bcryptCost,
                certificate -> Optional.empty());
    }
}
