package io.quorate.spi.plugin.tck;

import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.loader.PluginBundle;
import io.quorate.spi.plugin.Plugin;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Loads a plugin from its jars with the server's own loader. Return the result from a contract's
 * {@code provider} method: the tests then fail if the plugin lacks a library or a service
 * declaration, even if the test's class path has it. Thread-safe.
 */
public final class PackagedPlugin {
    /** Each directory is loaded once, because a native library can belong to only one loader. */
    private static final Map<Path, PluginBundle> BUNDLES = new ConcurrentHashMap<>();

    private static final Map<Class<?>, Path> DIRECTORIES = new ConcurrentHashMap<>();

    private PackagedPlugin() {}

    /**
     * Returns a new instance of the plugin's provider. It cannot be cast to the provider's class.
     *
     * @param directory the plugin's jars, as for {@code etcd plugins install}
     * @param service the provider interface, such as {@code DiscoveryProvider.class}
     * @throws RuntimeException with the server's message if the plugin cannot be loaded, or if it
     *     does not have exactly one such provider
     */
    public static <P extends Plugin> P load(Path directory, Class<P> service) {
        List<P> providers = loadAll(directory, service);
        if (providers.size() == 1) return providers.getFirst();
        throw new IllegalArgumentException(
                directory + " has several providers of " + service.getName() + "; use loadAll");
    }

    /** Like {@link #load}, but returns one or more providers. */
    public static <P extends Plugin> List<P> loadAll(Path directory, Class<P> service) {
        PluginBundle bundle =
                BUNDLES.computeIfAbsent(directory.toAbsolutePath().normalize(), PluginBundle::load);
        List<P> providers = bundle.providers(service);
        if (providers.isEmpty()) throw bundle.missingProvider(List.of(service));
        for (P provider : providers) {
            DIRECTORIES.put(ContextProxy.targetClass(provider), directory.toAbsolutePath());
        }
        return providers;
    }

    /** Returns the directory from which this class loaded a provider, or empty if it did not. */
    public static Optional<Path> directoryOf(Plugin provider) {
        return Optional.ofNullable(DIRECTORIES.get(ContextProxy.targetClass(provider)));
    }
}
