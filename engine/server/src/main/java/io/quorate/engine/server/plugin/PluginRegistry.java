package io.quorate.engine.server.plugin;

import io.quorate.api.common.ClosestMatch;
import io.quorate.api.http.server.ConfigException;
import io.quorate.spi.audit.AuditProvider;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.transport.TransportProvider;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The plugins that are installed: those on the server's own module path, and those of one folder
 * each below a plugins directory, which become a {@link ModuleLayer} of their own and so may bring
 * libraries in versions that the server or other plugins have differently.
 *
 * <p>No plugin wins by its place: two of one name fail the load, and so does one that cannot be
 * made or was built for a version of the SPI that the server does not have, and a folder without
 * any. Nothing is opened here.
 */
public final class PluginRegistry {
    private final PluginCatalog<StorageProvider> storages =
            new PluginCatalog<>(
                    "storage",
                    StorageProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(StorageProvider.SPI_MAJOR, StorageProvider.SPI_MINOR));
    private final PluginCatalog<TransportProvider> transports =
            new PluginCatalog<>(
                    "transport",
                    TransportProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(TransportProvider.SPI_MAJOR, TransportProvider.SPI_MINOR));
    private final PluginCatalog<DiscoveryProvider> discoveries =
            new PluginCatalog<>(
                    "discovery",
                    DiscoveryProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(DiscoveryProvider.SPI_MAJOR, DiscoveryProvider.SPI_MINOR));
    private final PluginCatalog<AuditProvider> audits =
            new PluginCatalog<>(
                    "audit",
                    AuditProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(AuditProvider.SPI_MAJOR, AuditProvider.SPI_MINOR));
    private final List<PluginCatalog<?>> catalogs =
            List.of(storages, transports, discoveries, audits);

    private PluginRegistry() {}

    /**
     * @param plugins directory with one directory of jars for each plugin; it may be missing
     * @throws ConfigException when what is installed cannot be used as it is
     */
    public static PluginRegistry load(Optional<Path> plugins) {
        PluginRegistry registry = new PluginRegistry();
        for (PluginCatalog<?> catalog : registry.catalogs) collectBuiltIn(catalog);
        for (Path directory : PluginLayer.listDirectories(plugins)) {
            registry.collect(PluginLayer.load(directory));
        }
        return registry;
    }

    /** In a module of the server's, for ServiceLoader wants the caller to declare the use. */
    private static <P extends Plugin> void collectBuiltIn(PluginCatalog<P> catalog) {
        ModuleLayer layer = PluginRegistry.class.getModule().getLayer();
        ServiceLoader<P> loader =
                layer == null
                        ? ServiceLoader.load(
                                catalog.service(), PluginRegistry.class.getClassLoader())
                        : ServiceLoader.load(layer, catalog.service());
        catalog.add("the server's module path", loader, type -> true);
    }

    private void collect(PluginLayer pluginLayer) {
        int count = 0;
        for (PluginCatalog<?> catalog : catalogs) count += collect(catalog, pluginLayer);
        if (count > 0) return;
        String services =
                catalogs.stream()
                        .map(catalog -> catalog.service().getName())
                        .collect(Collectors.joining(", "));
        throw new ConfigException(
                "no plugin is in "
                        + pluginLayer.path()
                        + ": none of its modules ("
                        + String.join(", ", pluginLayer.modules())
                        + ") provides one of "
                        + services
                        + ". A module-info says so with: provides ... with ...; if this is no"
                        + " plugin, remove the folder");
    }

    private static <P extends Plugin> int collect(
            PluginCatalog<P> catalog, PluginLayer pluginLayer) {
        Predicate<Class<?>> isFromLayer =
                type -> type.getModule().getLayer() == pluginLayer.layer();
        ServiceLoader<P> loader = ServiceLoader.load(pluginLayer.layer(), catalog.service());
        return catalog.add(pluginLayer.path().toString(), loader, isFromLayer);
    }

    /** All storage plugins, by name. */
    public List<StoragePlugin> storagePlugins() {
        return storages.all().stream().map(StoragePlugin::of).toList();
    }

    /** All plugins of all kinds, for people: storage, transports, discovery, audit. */
    public List<PluginInfo> list() {
        Stream<PluginInfo> storage =
                storagePlugins().stream()
                        .map(plugin ->
                                PluginInfo.of(
                                        storages.kindName() + " (" + plugin.partNames() + ")",
                                        plugin.provider()));
        Stream<PluginInfo> others =
                Stream.of(transports, discoveries, audits)
                        .flatMap(kind ->
                                kind.all().stream()
                                        .map(plugin -> PluginInfo.of(kind.kindName(), plugin)));
        return Stream.concat(storage, others).toList();
    }

    /**
     * Looks whether plugins are there.
     *
     * @param plugins each as {@code name} or {@code name:version}
     * @throws ConfigException for the first that is missing, or there in another version
     */
    public void require(List<String> plugins) {
        for (String requirement : plugins) {
            int colon = requirement.indexOf(':');
            String name = colon < 0 ? requirement : requirement.substring(0, colon);
            List<String> versions =
                    list().stream()
                            .filter(plugin -> plugin.name().equals(name))
                            .map(PluginInfo::version)
                            .distinct()
                            .toList();
            if (colon < 0 && !versions.isEmpty()) continue;
            if (versions.contains(requirement.substring(colon + 1))) continue;
            throw new ConfigException(
                    "the configuration wants the plugin %s, %s; put it there by: etcd plugins install"
                            .formatted(
                                    requirement,
                                    versions.isEmpty()
                                            ? "which is not installed"
                                            : "but installed is " + String.join(", ", versions)));
        }
    }

    /**
     * @param part what the plugin must be able to hold
     * @throws ConfigException for a name that is not there; the message lists those that are
     */
    public StoragePlugin find(String name, Part part) {
        Map<String, StoragePlugin> candidates = new TreeMap<>();
        for (StoragePlugin plugin : storagePlugins()) {
            if (plugin.provider().parts().contains(part)) candidates.put(plugin.name(), plugin);
        }
        if (candidates.containsKey(name)) return candidates.get(name);
        String suggestion =
                ClosestMatch.find(name, candidates.keySet())
                        .map(n -> "; did you mean \"" + n + "\"?")
                        .orElse(".");
        String installed =
                candidates.isEmpty()
                        ? " No such plugin is installed"
                        : " Found: " + describeByLocation(candidates.values());
        throw new ConfigException(
                "no " + displayName(part) + " \"" + name + "\"" + suggestion + installed);
    }

    /**
     * The transport of this name.
     *
     * @throws ConfigException for a name that is not there; the message lists those that are
     */
    public TransportProvider transport(String name) {
        return transports.find(name);
    }

    /**
     * The discovery of this name.
     *
     * @throws ConfigException for a name that is not there; the message lists those that are
     */
    public DiscoveryProvider discovery(String name) {
        return discoveries.find(name);
    }

    /**
     * The audit listeners of this name.
     *
     * @throws ConfigException for a name that is not there; the message lists those that are
     */
    public AuditProvider audit(String name) {
        return audits.find(name);
    }

    /** What people call a half of storage. */
    public static String displayName(Part part) {
        return switch (part) {
            case LOG -> "raft log";
            case STATE -> "state store";
        };
    }

    private static String describeByLocation(Iterable<StoragePlugin> plugins) {
        Map<String, List<String>> byLocation = new TreeMap<>();
        for (StoragePlugin plugin : plugins) {
            String location = PluginOrigin.of(plugin.provider().getClass()).shortLocation();
            byLocation.computeIfAbsent(location, f -> new ArrayList<>()).add(plugin.name());
        }
        return byLocation.entrySet().stream()
                .map(entry -> String.join(", ", entry.getValue()) + " (" + entry.getKey() + ")")
                .collect(Collectors.joining(", "));
    }

    /**
     * A plugin of any kind, as {@code etcd plugins} shows it.
     *
     * @param kind with the halves that a storage plugin can hold
     * @param version of its module, {@code unknown} when it names none
     * @param location of its jar or folder of classes
     */
    public record PluginInfo(
            String name, String kind, String version, String description, String location) {
        private static PluginInfo of(String kind, Plugin plugin) {
            PluginOrigin origin = PluginOrigin.of(plugin.getClass());
            return new PluginInfo(
                    plugin.name(), kind, origin.version(), plugin.description(), origin.location());
        }
    }

    /**
     * A storage plugin and where it comes from.
     *
     * @param version of its module, {@code unknown} when it names none
     * @param location of its jar or folder of classes
     */
    public record StoragePlugin(StorageProvider provider, String version, String location) {
        private static StoragePlugin of(StorageProvider provider) {
            PluginOrigin origin = PluginOrigin.of(provider.getClass());
            return new StoragePlugin(provider, origin.version(), origin.location());
        }

        public String name() {
            return provider.name();
        }

        /** What it can hold: {@code log}, {@code state}, or both. */
        public String partNames() {
            return provider.parts().stream()
                    .map(part -> part.name().toLowerCase(Locale.ROOT))
                    .sorted()
                    .collect(Collectors.joining(", "));
        }

        /**
         * @throws ConfigException for a setting that the plugin refuses, and for its faults
         * @throws io.quorate.spi.storage.StorageException for a directory that cannot be opened
         */
        public RaftLog openLog(StorageEnv env) {
            String task = "open the raft log in " + env.directory();
            return PluginCalls.run("storage", provider, task, () -> provider.openLog(env));
        }

        /** Opens the state; the errors are those of {@link #openLog}. */
        public StateStore openState(StorageEnv env) {
            String task = "open the state store in " + env.directory();
            return PluginCalls.run("storage", provider, task, () -> provider.openState(env));
        }
    }
}
