package io.quorate.discovery.auto;

import io.quorate.api.common.HostLookup;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.discovery.MembershipSource;
import io.quorate.spi.plugin.Settings;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The {@code auto} discovery plugin. All members have the same settings: a peer URL that is a
 * pattern or a DNS name, and the desired size or a file that contains it.
 */
public final class AutoDiscoveryProvider implements DiscoveryProvider {
    private final DnsSource.Resolver resolver;

    /** Creates the plugin with the system's resolver. */
    public AutoDiscoveryProvider() {
        this(HostLookup::addresses);
    }

    AutoDiscoveryProvider(DnsSource.Resolver resolver) {
        this.resolver = resolver;
    }

    @Override
    public String name() {
        return "auto";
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
        return "forms, heals and scales the cluster to a desired size";
    }

    @Override
    public void checkSettings(Settings settings) {
        Options.read(settings);
    }

    @Override
    public InitialCluster discover(DiscoveryEnv env) {
        throw new DiscoveryException(
                "automatic membership is not available in an embedded server; use bin/etcd, or"
                        + " another discovery plugin");
    }

    @Override
    public Optional<MembershipSource> openMembershipSource(DiscoveryEnv env) {
        Options options = Options.read(env.settings());
        var replicas = new ReplicaPattern(options.replicaPeerUrl, env.name());
        return Optional.of(
                options.peerUrl.contains(PatternSource.PLACEHOLDER)
                        ? new PatternSource(options.peerUrl, env.name(), options.state, replicas)
                        : new DnsSource(
                                options.peerUrl,
                                env.peerUrls(),
                                options.state,
                                replicas,
                                resolver));
    }

    private record Options(String peerUrl, String replicaPeerUrl, Supplier<DesiredState> state) {
        static Options read(Settings settings) {
            String peerUrl = settings.getString("peer-url", "");
            String file = settings.getString("file", "");
            String replicaPeerUrl = settings.getString("replica-peer-url", "");
            Optional<DesiredState> fixed = DesiredState.read(settings);
            settings.rejectUnknown();
            if (fixed.isPresent() != file.isEmpty()) {
                throw new IllegalArgumentException(
                        "discovery auto: set either --discovery-setting auto.size=N, or auto.file=FILE"
                                + " for a file with the line \"size=N\" that can change at any time");
            }
            Supplier<DesiredState> state =
                    fixed.isPresent() ? fixed::get : () -> DesiredState.load(Path.of(file));
            return new Options(peerUrl, replicaPeerUrl, state);
        }
    }
}
