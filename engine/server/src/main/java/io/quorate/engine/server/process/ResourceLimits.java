package io.quorate.engine.server.process;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.http.server.FileDescriptors;
import io.quorate.engine.server.config.ServerConfig;

/** Checks the request size limit and the process's file descriptor limit at start-up. */
public final class ResourceLimits {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /** Larger limits are allowed, but cause a warning. */
    private static final int RECOMMENDED_MAX_REQUEST_BYTES = 10 << 20;

    private ResourceLimits() {}

    /**
     * Logs a warning for limits outside the recommended range.
     *
     * @throws ConfigException if the file descriptor limit is too low to run
     */
    public static void check(ServerConfig config) {
        int maxRequestBytes = config.limits().maxRequestBytes();
        if (maxRequestBytes > RECOMMENDED_MAX_REQUEST_BYTES) {
            LOG.log(
                    WARNING,
                    "exceeded recommended request limit",
                    LogFields.of(
                            "max-request-bytes",
                            maxRequestBytes,
                            "recommended-request-bytes",
                            RECOMMENDED_MAX_REQUEST_BYTES));
        }
        checkFileDescriptors(FileDescriptors.limit());
    }

    private static void checkFileDescriptors(int limit) {
        if (limit <= FileDescriptors.MIN_RESERVED) {
            throw new ConfigException(
                    "file descriptor limit of etcd process is too low; please set higher: the limit"
                            + " is "
                            + limit
                            + " and must be above "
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
