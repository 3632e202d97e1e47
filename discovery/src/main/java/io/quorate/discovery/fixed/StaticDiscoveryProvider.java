package io.quorate.discovery.fixed;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

/**
 * The {@code static} discovery plugin. Every member is started with the same {@code
 * --initial-cluster}, which lists all of them.
 */
public final class StaticDiscoveryProvider implements DiscoveryProvider {
    @Override
    public String name() {
        return "static";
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
        return "takes the members from --initial-cluster";
    }

    @Override
    public void checkSettings(Settings settings) {
        members(settings);
    }

    @Override
    public InitialCluster discover(DiscoveryEnv env) {
        InitialCluster cluster = InitialCluster.parse(members(env.settings()), env.token());
        if (cluster.peerUrls().isEmpty()) {
            throw new DiscoveryException(
                    "the initial cluster is empty; list all members in --initial-cluster, such as "
                            + env.name()
                            + "="
                            + env.peerUrls().getFirst());
        }
        return cluster;
    }

    private static String members(Settings settings) {
        String members = settings.getString("initial-cluster", "");
        settings.rejectUnknown();
        return members;
    }
}
