package io.quorate.discovery.token;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.Founders;
import io.quorate.spi.plugin.Settings;

/** A discovery by a {@link Meeting}; its subclasses say where that takes place. */
abstract class MeetingProvider implements DiscoveryProvider {
    /**
     * Where members meet.
     *
     * @param token of the cluster that is founded there
     */
    record Place(Registry registry, String token) {}

    /** The place that the settings name; nothing is asked of it yet. */
    abstract Place place(Settings settings);

    @Override
    public final Founders find(DiscoveryEnv env) {
        Place place = place(env.settings());
        try (Registry registry = place.registry()) {
            return new Meeting(registry, env, place.token(), Thread::sleep).founders();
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
