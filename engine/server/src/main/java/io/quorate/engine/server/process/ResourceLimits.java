package io.quorate.engine.server.process;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.http.server.FileDescriptors;
import io.quorate.engine.server.config.ServerConfig;

/** Limits of the process that a member cannot live with, or not well. */
public final class ResourceLimits {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /** Larger requests are allowed, with a warning (SE-41). */
    private static final int RECOMMENDED_REQUEST_BYTES = 10 << 20;

    private ResourceLimits() {}

    /**
     * Warns of settings that are not recommended.
     *
     * @throws ConfigException when the process may open too few files
     */
    public static void check(ServerConfig config) {
        int requestBytes = config.limits().maxRequestBytes();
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
        checkFileDescriptors(FileDescriptors.limit());
    }

    private static void checkFileDescriptors(int limit) {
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
