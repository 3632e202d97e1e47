package io.quorate.discovery.token;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

import java.util.function.Supplier;

/** Base class of plugins that run a {@link DiscoverySession}. Subclasses provide the registry. */
abstract class RegistryDiscoveryProvider implements DiscoveryProvider {
    /**
     * A registry and the cluster token that it implies.
     *
     * @param registry where the members register
     * @param token the token of the new cluster
     */
    record RegistryAndToken(Supplier<DiscoveryRegistry> registry, String token) {}

    /**
     * Creates the registry client and the cluster token from the plugin's settings, without
     * contacting the registry.
     */
    abstract RegistryAndToken createRegistryAndToken(Settings settings);

    @Override
    public void checkSettings(Settings settings) {
        createRegistryAndToken(settings);
    }

    @Override
    public final InitialCluster discover(DiscoveryEnv env) {
        RegistryAndToken registryAndToken = createRegistryAndToken(env.settings());
        try (DiscoveryRegistry registry = registryAndToken.registry().get()) {
            return new DiscoverySession(registry, env, registryAndToken.token(), Thread::sleep)
                    .join();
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
