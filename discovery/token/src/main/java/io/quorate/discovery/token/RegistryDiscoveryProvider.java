package io.quorate.discovery.token;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

/** A discovery by a {@link DiscoverySession}; its subclasses say where that takes place. */
abstract class RegistryDiscoveryProvider implements DiscoveryProvider {
    /**
     * Where members meet.
     *
     * @param token of the cluster that is founded there
     */
    record Target(DiscoveryRegistry registry, String token) {}

    /** The place that the settings name; nothing is asked of it yet. */
    abstract Target createTarget(Settings settings);

    @Override
    public final InitialCluster discover(DiscoveryEnv env) {
        Target target = createTarget(env.settings());
        try (DiscoveryRegistry registry = target.registry()) {
            return new DiscoverySession(registry, env, target.token(), Thread::sleep).join();
        }
    }

    @Override
    public final int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public final int spiMinor() {
        return SPI_MINOR;
    }
}
