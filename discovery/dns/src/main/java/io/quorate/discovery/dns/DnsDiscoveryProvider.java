package io.quorate.discovery.dns;

import io.quorate.api.dns.DnsResolver;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

import java.time.Duration;

/**
 * The discovery {@code dns}: the members that the SRV records of a domain name (FL-49, DN-01 to
 * DN-08).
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
        return "the members that the SRV records of --discovery-srv name";
    }

    @Override
    public InitialCluster discover(DiscoveryEnv env) {
        Settings settings = env.settings();
        String domain = settings.getString("srv", "");
        String clusterName = settings.getString("srv-name", "");
        String nameServer = settings.getString("name-server", "");
        Duration retryTimeout =
                settings.getDuration(
                        "patience", DEFAULT_RETRY_TIMEOUT, Duration.ZERO, Duration.ofHours(1));
        settings.rejectUnknown();
        if (domain.isEmpty()) {
            throw new DiscoveryException("no domain is given; name it with --discovery-srv");
        }
        if (env.peerUrls().size() > 1) {
            throw new DiscoveryException(
                    "an SRV record names one peer URL of a member, but this one advertises "
                            + String.join(",", env.peerUrls())
                            + "; advertise one with --initial-advertise-peer-urls");
        }
        DnsResolver resolver =
                nameServer.isEmpty() ? DnsResolver.SYSTEM : DnsResolver.forServer(nameServer);
        SrvClusterLookup lookup = new SrvClusterLookup(resolver, domain, clusterName);
        return new DnsRetryLoop(clock, retryTimeout).retry(() -> lookup.resolve(env));
    }
}
