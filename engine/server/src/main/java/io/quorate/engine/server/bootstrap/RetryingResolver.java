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
 * Addresses of host names (CS-04). A name service often learns of a host only after its processes
 * have begun to start, so a name that is not known is asked for again, for half a minute.
 */
final class RetryingResolver {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final long RETRY_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    static final RetryingResolver SYSTEM =
            new RetryingResolver(
                    name -> HostLookup.addresses(name).getFirst().getHostAddress(),
                    System::nanoTime,
                    LockSupport::parkNanos);

    /** A name service. */
    interface Lookup {
        String address(String name) throws UnknownHostException;
    }

    private final Lookup lookup;
    private final LongSupplier nanoTime;
    private final LongConsumer sleep;

    /**
     * @param sleep lets so many nanoseconds pass
     */
    RetryingResolver(Lookup lookup, LongSupplier nanoTime, LongConsumer sleep) {
        this.lookup = lookup;
        this.nanoTime = nanoTime;
        this.sleep = sleep;
    }

    /** An address of the host; the name itself when there is none in all that time. */
    String address(String name) {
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
