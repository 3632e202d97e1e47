package io.quorate.discovery.dns;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

import java.time.Duration;

/**
 * The {@code dns} discovery plugin, which resolves the initial cluster from the SRV records of a
 * domain.
 */
public final class DnsDiscoveryProvider implements DiscoveryProvider {
    private static final Duration DEFAULT_RETRY_TIMEOUT = Duration.ofSeconds(30);

    private final DnsRetryLoop.Clock clock;

    public DnsDiscoveryProvider() {
        this(DnsRetryLoop.Clock.SYSTEM);
    }

    DnsDiscoveryProvider(DnsRetryLoop.Clock clock) {
        this.clock = clock;
    }

    @Override
    public String name() {
        return "dns";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public String description() {
        return "resolves the members from the DNS SRV records of --discovery-srv";
    }

    @Override
    public void checkSettings(Settings settings) {
        Options.read(settings);
    }

    @Override
    public InitialCluster discover(DiscoveryEnv env) {
        Options options = Options.read(env.settings());
        if (env.peerUrls().size() > 1) {
            throw new DiscoveryException(
                    "DNS discovery supports one peer URL per member, but this member advertises "
                            + String.join(",", env.peerUrls())
                            + "; set --initial-advertise-peer-urls to a single URL");
        }
        SrvClusterLookup lookup =
                new SrvClusterLookup(
                        resolver(options.nameServer), options.domain, options.clusterName);
        return new DnsRetryLoop(clock, options.retryTimeout).retry(() -> lookup.resolve(env));
    }

    private static DnsResolver resolver(String nameServer) {
        try {
            return nameServer.isEmpty() ? DnsResolver.SYSTEM : DnsResolver.forServer(nameServer);
        } catch (InvalidValueException e) {
            throw new DiscoveryException(
                    "invalid name-server \"%s\"; use dns://HOST or dns://HOST:PORT"
                            .formatted(nameServer),
                    e);
        }
    }

    private record Options(
            String domain, String clusterName, String nameServer, Duration retryTimeout) {
        static Options read(Settings settings) {
            String domain = settings.getString("srv", "");
            String clusterName = settings.getString("srv-name", "");
            String nameServer = settings.getString("name-server", "");
            Duration retryTimeout =
                    settings.getDuration(
                            "retry-timeout",
                            DEFAULT_RETRY_TIMEOUT,
                            Duration.ZERO,
                            Duration.ofHours(1));
            settings.rejectUnknown();
            if (domain.isEmpty()) {
                throw new DiscoveryException("no domain is configured; set --discovery-srv");
            }
            return new Options(domain, clusterName, nameServer, retryTimeout);
        }
    }
}
