package io.quorate.proxy.upstream;

import io.grpc.Status;

/** Reports unexpected failures of the threads that serve streams. */
public final class ProxyFailures {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    private ProxyFailures() {}

    /** Logs a failure, and returns the status for the stream, after which clients open another. */
    public static Status toStatus(Throwable failure) {
        LOG.log(System.Logger.Level.ERROR, "stream failed with an unexpected exception", failure);
        return Status.INTERNAL.withDescription(
                "internal error, see the proxy's log: " + failure.getClass().getName());
    }
}
