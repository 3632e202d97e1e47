package io.quorate.engine.server;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.listener.FileDescriptors;
import io.quorate.api.text.LogFields;

/** Limits of the process that a member cannot live with, or not well. */
final class MachineLimits {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /** Larger requests are allowed, with a warning (SE-41). */
    private static final int RECOMMENDED_REQUEST_BYTES = 10 << 20;

    private MachineLimits() {}

    /**
     * Warns of settings that are not recommended.
     *
     * @throws ConfigException when the process may open too few files
     */
    static void check(ServerConfig config) {
        int requestBytes = config.limits().requestBytesMax();
        if (requestBytes > RECOMMENDED_REQUEST_BYTES) {
            LOG.log(
                    WARNING,
                    "exceeded recommended request limit",
                    LogFields.of(
                            "max-request-bytes",
                            requestBytes,
                            "recommended-request-bytes",
                            RECOMMENDED_REQUEST_BYTES));
        }
        checkFiles(FileDescriptors.limit());
    }

    private static void checkFiles(int limit) {
        if (limit <= FileDescriptors.MIN_RESERVED) {
            throw new ConfigException(
                    "file descriptor limit of etcd process is too low; please set higher: it is "
                            + limit
                            + ", and has to be above "
                            + FileDescriptors.MIN_RESERVED
                            + " (ulimit -n)");
        }
        if (limit < FileDescriptors.RECOMMENDED_LIMIT) {
            LOG.log(
                    WARNING,
                    "file descriptor limit is low; raise it with ulimit -n or LimitNOFILE",
                    LogFields.of(
                            "limit",
                            limit,
                            "recommended-limit",
                            FileDescriptors.RECOMMENDED_LIMIT));
        }
    }
}
