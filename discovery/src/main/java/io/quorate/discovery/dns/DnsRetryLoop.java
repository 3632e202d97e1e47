package io.quorate.discovery.dns;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.dns.DnsException;
import io.quorate.spi.discovery.DiscoveryException;

import java.time.Duration;
import java.util.Map;

/**
 * Retries DNS lookups, because records often appear only after the processes on their hosts have
 * started.
 */
final class DnsRetryLoop {
    private static final System.Logger LOG = LogFields.logger("io.quorate.discovery.dns");
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final Clock clock;
    private final Duration timeout;

    /** A source of time that tests can replace. */
    interface Clock {
        Clock SYSTEM =
                new Clock() {
                    @Override
                    public long nanoTime() {
                        return System.nanoTime();
                    }

                    @Override
                    public void sleep(Duration duration) throws InterruptedException {
                        Thread.sleep(duration);
                    }
                };

        long nanoTime();

        void sleep(Duration duration) throws InterruptedException;
    }

    /** A DNS lookup. */
    interface Lookup<T> {
        T run() throws DnsException;
    }

    DnsRetryLoop(Clock clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
    }

    /**
     * Runs a lookup until it succeeds.
     *
     * @throws DiscoveryException if the failure is permanent, the timeout expires, or the thread is
     *     interrupted
     */
    <T> T retry(Lookup<T> lookup) {
        long deadline = clock.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                return lookup.run();
            } catch (DnsException e) {
                if (!e.isTemporary() || clock.nanoTime() - deadline >= 0) {
                    throw new DiscoveryException(String.valueOf(e.getMessage()), e);
                }
                LOG.log(
                        WARNING,
                        "failed to resolve during SRV discovery; retrying",
                        Map.of("error", e.getMessage()));
            }
            try {
                clock.sleep(RETRY_INTERVAL);
            } catch (InterruptedException e) {
                throw new DiscoveryException("interrupted while waiting for DNS", e);
            }
        }
    }
}
