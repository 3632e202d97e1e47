package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.BackupSettings.BACKUP_SETTING;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_SETTING;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SETTING;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SETTING;
import static io.quorate.engine.settings.PluginSettings.SERVICE_SETTING;
import static io.quorate.engine.settings.PluginSettings.STORAGE_SETTING;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT_SETTING;
import static io.quorate.engine.settings.PolicySettings.AUDIT_SETTING;
import static io.quorate.engine.settings.WitnessSettings.WITNESS_SETTING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.optional.OptionalModules;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.audit.AuditProvider;
import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.crypto.CryptoProvider;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.loader.PluginBundle;
import io.quorate.spi.loader.PluginLoadException;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.storage.DecoratedStorageProvider;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageDecoratorProvider;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The installed plugins: those on the server's module path, and one per subdirectory of the plugin
 * directory. Each subdirectory becomes a {@link PluginBundle}, so a plugin can bundle library
 * versions that differ from those of the server or of other plugins.
 *
 * <p>There is no precedence by location. Loading fails if two plugins of one kind have the same
 * name, if a plugin cannot be instantiated or needs an unsupported SPI version, or if a
 * subdirectory provides no plugin. The registry does not open any plugin.
 */
public final class PluginRegistry {
    private final PluginCatalog<StorageProvider> storageCatalog =
            new PluginCatalog<>(
                    "storage",
                    Optional.of(STORAGE_SETTING),
                    StorageProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(StorageProvider.SPI_MAJOR, StorageProvider.SPI_MINOR));
    private final PluginCatalog<StorageDecoratorProvider> decoratorCatalog =
            new PluginCatalog<>(
                    "storage decorator",
                    Optional.of(STORAGE_SETTING),
                    StorageDecoratorProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(StorageProvider.SPI_MAJOR, StorageProvider.SPI_MINOR));

    /** Empty in a build without the service SPI, which comes with the service host. */
    private final Optional<PluginCatalog<ServiceProvider>> serviceCatalog =
            OptionalModules.hasClass("io.quorate.spi.service.ServiceProvider")
                    ? Optional.of(
                            new PluginCatalog<>(
                                    "service",
                                    Optional.of(SERVICE_SETTING),
                                    ServiceProvider.class,
                                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                                    new SpiVersion(
                                            ServiceProvider.SPI_MAJOR, ServiceProvider.SPI_MINOR)))
                    : Optional.empty();

    private final PluginCatalog<TransportProvider> transportCatalog =
            new PluginCatalog<>(
                    "transport",
                    Optional.of(TRANSPORT_SETTING),
                    TransportProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(TransportProvider.SPI_MAJOR, TransportProvider.SPI_MINOR));
    private final PluginCatalog<AdmissionProvider> admissionCatalog =
            new PluginCatalog<>(
                    "admission",
                    Optional.of(ADMISSION_SETTING),
                    AdmissionProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(AdmissionProvider.SPI_MAJOR, AdmissionProvider.SPI_MINOR));
    private final PluginCatalog<DiscoveryProvider> discoveryCatalog =
            new PluginCatalog<>(
                    "discovery",
                    Optional.of(DISCOVERY_SETTING),
                    DiscoveryProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(DiscoveryProvider.SPI_MAJOR, DiscoveryProvider.SPI_MINOR));
    private final PluginCatalog<AuthenticationProvider> authenticationCatalog =
            new PluginCatalog<>(
                    "authentication",
                    Optional.of(AUTHENTICATION_SETTING),
                    AuthenticationProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(
                            AuthenticationProvider.SPI_MAJOR, AuthenticationProvider.SPI_MINOR));
    private final PluginCatalog<AuditProvider> auditCatalog =
            new PluginCatalog<>(
                    "audit",
                    Optional.of(AUDIT_SETTING),
                    AuditProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(AuditProvider.SPI_MAJOR, AuditProvider.SPI_MINOR));
    private final PluginCatalog<BackupStoreProvider> backupCatalog =
            new PluginCatalog<>(
                    "backup",
                    Optional.of(BACKUP_SETTING),
                    BackupStoreProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(BackupStoreProvider.SPI_MAJOR, BackupStoreProvider.SPI_MINOR));
    private final PluginCatalog<WitnessStoreProvider> witnessCatalog =
            new PluginCatalog<>(
                    "witness",
                    Optional.of(WITNESS_SETTING),
                    WitnessStoreProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(WitnessStoreProvider.SPI_MAJOR, WitnessStoreProvider.SPI_MINOR));
    private final PluginCatalog<CryptoProvider> cryptoCatalog =
            new PluginCatalog<>(
                    "cryptography",
                    Optional.empty(),
                    CryptoProvider.class,
                    plugin -> new SpiVersion(plugin.spiMajor(), plugin.spiMinor()),
                    new SpiVersion(CryptoProvider.SPI_MAJOR, CryptoProvider.SPI_MINOR));
    private final List<PluginCatalog<?>> catalogs =
            Stream.<PluginCatalog<?>>of(
                            storageCatalog,
                            decoratorCatalog,
                            transportCatalog,
                            discoveryCatalog,
                            auditCatalog,
                            serviceCatalog.orElse(null),
                            admissionCatalog,
                            authenticationCatalog,
                            backupCatalog,
                            witnessCatalog,
                            cryptoCatalog)
                    .filter(Objects::nonNull)
                    .toList();

    private final PluginMetricRegistry metrics = new PluginMetricRegistry();
    private final List<PluginBundle> bundles = new ArrayList<>();

    private PluginRegistry() {}

    /**
     * Loads all plugins.
     *
     * @param pluginsDir the directory with one subdirectory of jars per plugin; need not exist
     * @throws ConfigException if an installed plugin is invalid
     */
    public static PluginRegistry load(Optional<Path> pluginsDir) {
        PluginRegistry registry = new PluginRegistry();
        for (PluginCatalog<?> catalog : registry.catalogs) catalog.addBuiltIn();
        for (Path directory : PluginDirectories.list(pluginsDir)) registry.addPlugins(directory);
        return registry;
    }

    private void addPlugins(Path directory) {
        try {
            PluginBundle bundle = PluginBundle.load(directory);
            MemberScope.current().own(bundle::unload);
            int count = 0;
            for (PluginCatalog<?> catalog : catalogs) count += catalog.addFrom(bundle);
            if (count == 0) {
                throw bundle.missingProvider(
                        catalogs.stream().map(PluginCatalog::service).toList());
            }
            bundles.add(bundle);
        } catch (PluginLoadException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns the file names of the plugins' jars with classes that the server's copies replace.
     */
    public List<String> shadowedJars() {
        return bundles.stream().flatMap(bundle -> bundle.shadowedJars().stream()).toList();
    }

    /**
     * Returns the settings with which to open a plugin, including its metrics. Thread-safe.
     *
     * @param role what the plugin is opened as, for messages; for example, {@code audit}
     * @param provider a provider of this registry
     */
    public Settings settings(String role, Plugin provider, Map<String, String> values) {
        return new Settings(role + " " + provider.name(), values, metrics.of(provider));
    }

    /**
     * Returns the declarations of all plugins that a flag such as {@code --audit-setting} reaches.
     */
    public List<DeclaredSettings> declaredSettings(Setting<?> flag) {
        List<DeclaredSettings> declared = new ArrayList<>();
        for (PluginCatalog<?> catalog : catalogs) {
            if (catalog.settingsFlag().filter(flag::equals).isEmpty()) continue;
            for (Plugin plugin : catalog.all()) {
                declared.addAll(DeclaredSettings.of(catalog.kindName(), plugin));
            }
        }
        return declared;
    }

    /** Like {@link #declaredSettings(Setting)}, for the plugin with the given name, if any. */
    public List<DeclaredSettings> declaredSettings(Setting<?> flag, String name) {
        return declaredSettings(flag).stream()
                .filter(declared -> declared.plugin().name().equals(name))
                .toList();
    }

    /** Returns the flags that configure plugins. */
    public List<Setting<PluginOptions>> settingsFlags() {
        return catalogs.stream()
                .flatMap(catalog -> catalog.settingsFlag().stream())
                .distinct()
                .toList();
    }

    /** Returns the metrics that the plugins publish. */
    public MetricRegistry metrics() {
        return metrics.registry();
    }

    /** Returns all storage plugins, sorted by name. */
    public List<StoragePlugin> storagePlugins() {
        return storageCatalog.all().stream().map(StoragePlugin::of).toList();
    }

    /** Describes all plugins for display, in the order storage, transport, discovery, audit. */
    public List<PluginInfo> list() {
        Stream<PluginInfo> storage =
                storagePlugins().stream()
                        .map(plugin ->
                                PluginInfo.of(
                                        storageCatalog.kindName() + " (" + plugin.partNames() + ")",
                                        plugin.provider()));
        Stream<PluginInfo> others =
                catalogs.stream()
                        .filter(kind -> kind != storageCatalog)
                        .flatMap(kind ->
                                kind.all().stream()
                                        .map(plugin -> PluginInfo.of(kind.kindName(), plugin)));
        return Stream.concat(storage, others).toList();
    }

    /**
     * Checks that plugins are installed.
     *
     * @param requirements entries of the form {@code name} or {@code name:version}
     * @throws ConfigException for the first one that is missing or has another version
     */
    public void requireInstalled(List<String> requirements) {
        for (String requirement : requirements) {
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
                    "the configuration requires the plugin %s, %s; install it with etcd plugins install"
                            .formatted(
                                    requirement,
                                    versions.isEmpty()
                                            ? "which is not installed"
                                            : "but the installed version is "
                                                    + String.join(", ", versions)));
        }
    }

    /**
     * Returns a storage plugin by name.
     *
     * @param part the part that the plugin must implement
     * @throws ConfigException if there is no such plugin; the message lists the installed ones
     */
    public StoragePlugin findStoragePlugin(String name, Part part) {
        Map<String, StoragePlugin> candidates = new TreeMap<>();
        for (StoragePlugin plugin : storagePlugins()) {
            if (plugin.provider().parts().contains(part)) candidates.put(plugin.name(), plugin);
        }
        if (candidates.containsKey(name)) return candidates.get(name);
        String summary = describeByLocation(candidates.values());
        throw storageCatalog.unknown(displayName(part), name, candidates.keySet(), summary);
    }

    /**
     * Returns a storage plugin, combined with its decorator if the name has one.
     *
     * @param config provides the decorator's settings
     * @throws ConfigException if a plugin is not installed, or the decorator rejects its settings
     */
    public StoragePlugin findStoragePlugin(
            StorageName name, Part part, ServerConfig.Storage config) {
        StoragePlugin backend = findStoragePlugin(name.backend(), part);
        if (!name.isDecorated()) return backend;
        StorageDecoratorProvider provider = decoratorCatalog.find(name.decorator());
        Settings settings =
                settings(
                        "storage decorator",
                        provider,
                        config.settings().getOrDefault(provider.name(), Map.of()));
        Supplier<StorageProvider> decorate =
                () ->
                        new DecoratedStorageProvider(
                                provider.name(),
                                provider.create(settings),
                                backend.provider(),
                                Keyspaces::hasUserDataInKeys);
        StorageProvider decorated =
                PluginCalls.configure(decoratorCatalog.kindName(), provider, decorate);
        PluginOrigin origin = PluginOrigin.ofInstance(provider);
        return new StoragePlugin(decorated, origin.version(), origin.location());
    }

    /** Returns whether a storage decorator of this name is installed. */
    public boolean hasStorageDecorator(String name) {
        return decoratorCatalog.all().stream().anyMatch(plugin -> plugin.name().equals(name));
    }

    /**
     * Returns a transport plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed ones
     */
    public TransportProvider transport(String name) {
        return transportCatalog.find(name);
    }

    /** Returns a transport plugin by name, or empty if it is not installed. */
    public Optional<TransportProvider> findTransport(String name) {
        return transportCatalog.all().stream()
                .filter(plugin -> plugin.name().equals(name))
                .findAny();
    }

    /**
     * Returns an admission plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed ones
     */
    public AdmissionProvider admission(String name) {
        return admissionCatalog.find(name);
    }

    /**
     * Returns a discovery plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed ones
     */
    public DiscoveryProvider discovery(String name) {
        return discoveryCatalog.find(name);
    }

    /**
     * Returns an authentication plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed ones
     */
    public AuthenticationProvider authentication(String name) {
        return authenticationCatalog.find(name);
    }

    /**
     * Returns an audit plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed ones
     */
    public AuditProvider audit(String name) {
        return auditCatalog.find(name);
    }

    /**
     * Returns a service plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed ones
     */
    @SuppressWarnings("exports") // Called only once the service host has been found.
    public ServiceProvider service(String name) {
        return serviceCatalog.orElseThrow().find(name);
    }

    /** Like {@link #service}, also in a build without the service SPI. */
    Plugin servicePlugin(String name) {
        PluginCatalog<?> catalog =
                serviceCatalog.orElseThrow(
                        () -> OptionalModules.missing("engine/service-host", "--service-plugin"));
        return catalog.find(name);
    }

    /** Returns the backup store plugins. */
    PluginCatalog<BackupStoreProvider> backupStores() {
        return backupCatalog;
    }

    /** Returns the cryptography plugins. */
    PluginCatalog<CryptoProvider> cryptography() {
        return cryptoCatalog;
    }

    /** Returns the witness store plugins. */
    PluginCatalog<WitnessStoreProvider> witnessStores() {
        return witnessCatalog;
    }

    /** Returns the storage decorator plugins. */
    PluginCatalog<StorageDecoratorProvider> storageDecorators() {
        return decoratorCatalog;
    }

    /** Returns the name of a storage part for use in messages. */
    public static String displayName(Part part) {
        return switch (part) {
            case LOG -> "raft log";
            case STATE -> "state store";
        };
    }

    private static String describeByLocation(Iterable<StoragePlugin> plugins) {
        Map<String, List<String>> byLocation = new TreeMap<>();
        for (StoragePlugin plugin : plugins) {
            String location = PluginOrigin.ofInstance(plugin.provider()).shortLocation();
            byLocation.computeIfAbsent(location, f -> new ArrayList<>()).add(plugin.name());
        }
        return byLocation.entrySet().stream()
                .map(entry -> String.join(", ", entry.getValue()) + " (" + entry.getKey() + ")")
                .collect(Collectors.joining(", "));
    }

    /**
     * A plugin of any kind, as shown by {@code etcd plugins}.
     *
     * @param kind the plugin kind, followed for storage plugins by the parts that they implement
     * @param version the version of the module or jar, or {@code unknown}
     * @param loader {@code built-in}, {@code class-path} or {@code module-layer}
     * @param location the path of the jar or class directory
     * @param opens the JDK packages that were opened to it, as {@code module/package}
     */
    public record PluginInfo(
            String name,
            String kind,
            String version,
            String loader,
            String description,
            String location,
            List<String> opens) {
        private static PluginInfo of(String kind, Plugin plugin) {
            PluginOrigin origin = PluginOrigin.ofInstance(plugin);
            return new PluginInfo(
                    plugin.name(),
                    kind,
                    origin.version(),
                    origin.loader(),
                    plugin.description(),
                    origin.location(),
                    PluginBundle.openedPackages(ContextProxy.targetClass(plugin)));
        }
    }

    /**
     * A storage plugin and its origin, which for a decorated backend is that of the decorator.
     *
     * @param version the module version, or {@code unknown}
     * @param location the path of the jar or class directory
     */
    public record StoragePlugin(StorageProvider provider, String version, String location) {
        private static StoragePlugin of(StorageProvider provider) {
            PluginOrigin origin = PluginOrigin.ofInstance(provider);
            return new StoragePlugin(provider, origin.version(), origin.location());
        }

        public String name() {
            return provider.name();
        }

        /** Returns the implemented parts: {@code log}, {@code state} or both, comma-separated. */
        public String partNames() {
            return provider.parts().stream()
                    .map(part -> part.name().toLowerCase(Locale.ROOT))
                    .sorted()
                    .collect(Collectors.joining(", "));
        }

        /**
         * Returns whether the decorator, if any, finds the store in a directory outdated. Modifies
         * nothing.
         *
         * @throws io.quorate.spi.storage.StorageException if the decorator cannot read the store
         */
        public boolean needsRewrite(Path directory, Part part) {
            return provider instanceof DecoratedStorageProvider decorated
                    && PluginCalls.run(
                            "storage",
                            provider,
                            "check " + directory,
                            () -> decorated.needsRewrite(new NioFileIo(), directory, part));
        }

        /**
         * Opens the Raft log.
         *
         * @throws ConfigException if the plugin rejects a setting or fails unexpectedly
         * @throws io.quorate.spi.storage.StorageException if the directory cannot be opened
         */
        public RaftLog openLog(StorageEnv env) {
            String operation = "open the raft log in " + env.directory();
            RaftLog log =
                    PluginCalls.run("storage", provider, operation, () -> provider.openLog(env));
            return isDecorated() ? new DecoratorFailures(name()).translate(log) : log;
        }

        /** Opens the state store. Throws the same exceptions as {@link #openLog}. */
        public StateStore openState(StorageEnv env) {
            String operation = "open the state store in " + env.directory();
            StateStore state =
                    PluginCalls.run("storage", provider, operation, () -> provider.openState(env));
            return isDecorated() ? new DecoratorFailures(name()).translate(state) : state;
        }

        private boolean isDecorated() {
            return provider instanceof DecoratedStorageProvider;
        }
    }
}
