package io.quorate.engine.server.bootstrap;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.LogFields;

import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Resolves host names, retrying for up to 30 seconds, because DNS records often appear only after a
 * host's processes have started.
 */
final class RetryingResolver {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final long RETRY_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    static final RetryingResolver SYSTEM =
            new RetryingResolver(
                    name -> HostLookup.addresses(name).getFirst().getHostAddress(),
                    System::nanoTime,
                    LockSupport::parkNanos);

    /** A single DNS lookup. */
    interface Lookup {
        String address(String name) throws UnknownHostException;
    }

    private final Lookup lookup;
    private final LongSupplier nanoTime;
    private final LongConsumer sleep;

    /**
     * Creates a resolver.
     *
     * @param sleep blocks for the given number of nanoseconds
     */
    RetryingResolver(Lookup lookup, LongSupplier nanoTime, LongConsumer sleep) {
        this.lookup = lookup;
        this.nanoTime = nanoTime;
        this.sleep = sleep;
    }

    /**
     * Returns an address of the host, or the name itself if it cannot be resolved before the
     * timeout.
     */
    String resolve(String name) {
        long deadline = nanoTime.getAsLong() + TIMEOUT_NANOS;
        while (true) {
            try {
                return lookup.address(name);
            } catch (UnknownHostException e) {
                boolean timedOut = nanoTime.getAsLong() - deadline >= 0;
                LOG.log(
                        WARNING,
                        timedOut
                                ? "failed to resolve URL Host"
                                : "failed to resolve URL Host; retrying",
                        LogFields.of("host", name, "error", String.valueOf(e.getMessage())));
                if (timedOut) return name;
                sleep.accept(RETRY_INTERVAL_NANOS);
            }
        }
    }
}
