package io.quorate.plugin.registry;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.service.ServiceSet;

import java.time.Duration;
import java.util.List;

/** The {@code registry} service plugin. */
public final class RegistryProvider implements ServiceProvider {
    /** Called by {@link java.util.ServiceLoader}. */
    public RegistryProvider() {}

    @Override
    public String name() {
        return "registry";
    }

    @Override
    public String description() {
        return "service registry over gRPC and REST: register with a TTL, and resolve";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        // The services hold no resources until they are served.
        open(settings);
    }

    @Override
    public ServiceSet open(Settings settings) {
        String prefix = settings.getString("prefix", "/services/");
        Duration maxTtl =
                settings.getDuration(
                        "max-ttl", Duration.ofHours(1), Duration.ofSeconds(1), Duration.ofDays(30));
        settings.rejectUnknown();
        if (!prefix.endsWith("/")) {
            throw new IllegalArgumentException(
                    "service registry: setting prefix is \""
                            + prefix
                            + "\"; it must end with a slash");
        }
        return new ServiceSet(
                List.of(RegistryService.class),
                List.of(RegistryResource.class),
                List.of(new Registry(prefix, maxTtl.toSeconds())));
    }
}
