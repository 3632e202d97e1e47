package io.quorate.discovery.dns;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.dns.DnsException;
import io.quorate.spi.discovery.DiscoveryException;

import java.time.Duration;
import java.util.Map;

/**
 * Patience with name servers, which often learn of hosts only after the processes on them have
 * begun to start.
 */
final class DnsRetryLoop {
    private static final System.Logger LOG = System.getLogger("io.quorate.discovery.dns");
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final Clock clock;
    private final Duration timeout;

    /** Time, for tests to let pass. */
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

    /** A question to DNS. */
    interface Lookup<T> {
        T run() throws DnsException;
    }

    DnsRetryLoop(Clock clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
    }

    /**
     * Asks until there is an answer.
     *
     * @throws DiscoveryException when another question would have the same end, and when the
     *     patience is over
     */
    <T> T retry(Lookup<T> lookup) {
        long deadline = clock.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                return lookup.run();
            } catch (DnsException e) {
                if (!e.isTemporary() || clock.nanoTime() - deadline >= 0) {
                    throw new DiscoveryException(e.getMessage(), e);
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
