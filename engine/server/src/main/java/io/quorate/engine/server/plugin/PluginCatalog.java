package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberScope;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.spi.loader.LinkageErrors;
import io.quorate.spi.loader.PluginBundle;
import io.quorate.spi.plugin.ClosestMatch;
import io.quorate.spi.plugin.Plugin;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** The installed plugins of one kind, by name. */
final class PluginCatalog<P extends Plugin> {
    private final String kindName;
    private final Optional<Setting<PluginOptions>> settingsFlag;
    private final Class<P> service;
    private final Function<P, SpiVersion> spiVersionOf;
    private final SpiVersion serverSpiVersion;
    private final Map<String, P> byName = new TreeMap<>();

    /**
     * Creates an empty catalog.
     *
     * @param kindName the name of the kind, for messages
     * @param settingsFlag the flag that configures these plugins, if they have settings
     * @param spiVersionOf returns the SPI version that a plugin was compiled against
     * @param serverSpiVersion the SPI version of this server
     */
    PluginCatalog(
            String kindName,
            Optional<Setting<PluginOptions>> settingsFlag,
            Class<P> service,
            Function<P, SpiVersion> spiVersionOf,
            SpiVersion serverSpiVersion) {
        this.kindName = kindName;
        this.settingsFlag = settingsFlag;
        this.service = service;
        this.spiVersionOf = spiVersionOf;
        this.serverSpiVersion = serverSpiVersion;
    }

    /**
     * Adds a plugin.
     *
     * @throws ConfigException if its name is taken, or it is unusable
     */
    private void add(P plugin) {
        try {
            checkAndAdd(plugin);
        } catch (ConfigException e) {
            throw e;
        } catch (LinkageError | RuntimeException e) {
            throw unusable(PluginOrigin.ofInstance(plugin).location(), e);
        }
    }

    /** Adds the plugins on the module path and the class path, including the application's. */
    void addBuiltIn() {
        PluginCatalog.class.getModule().addUses(service);
        ModuleLayer layer = PluginCatalog.class.getModule().getLayer();
        ClassLoader classLoader = applicationLoader();
        // Without a class path, as in bin/etcd, a search of all jars for service files is in vain.
        boolean hasOnlyModules =
                layer != null
                        && classLoader == ClassLoader.getSystemClassLoader()
                        && System.getProperty("java.class.path", "").isEmpty();
        ServiceLoader<P> loader =
                hasOnlyModules
                        ? ServiceLoader.load(layer, service)
                        : ServiceLoader.load(service, classLoader);
        try {
            loader.forEach(this::add);
        } catch (ServiceConfigurationError | LinkageError e) {
            throw unusable("the server's module path or class path", e);
        }
    }

    /**
     * Returns the caller's context class loader if it descends from the server's, or else the
     * server's.
     */
    private static ClassLoader applicationLoader() {
        ClassLoader server = PluginCatalog.class.getClassLoader();
        ClassLoader context = MemberScope.applicationLoader();
        if (context == null) return server;
        for (ClassLoader loader = context; loader != null; loader = loader.getParent()) {
            if (loader == server) return context;
        }
        return server;
    }

    /** Adds the plugins of a directory, and returns their number. */
    int addFrom(PluginBundle bundle) {
        List<P> providers = bundle.providers(service);
        providers.forEach(this::add);
        return providers.size();
    }

    private ConfigException unusable(String source, Throwable thrown) {
        String remedy =
                "remove it, or install a version compatible with this server, whose %s SPI version is %s"
                        .formatted(kindName, serverSpiVersion);
        return new ConfigException(
                "a %s plugin in %s cannot be instantiated: %s"
                        .formatted(
                                kindName, source, LinkageErrors.describeWithRemedy(thrown, remedy)),
                thrown);
    }

    private void checkAndAdd(P plugin) {
        SpiVersion requiredVersion = spiVersionOf.apply(plugin);
        if (!serverSpiVersion.supports(requiredVersion)) {
            throw new ConfigException(
                    "%s plugin \"%s\" (%s) was built for version %s of the %s SPI; this server has version %s. Install %s"
                            .formatted(
                                    kindName,
                                    plugin.name(),
                                    PluginOrigin.ofInstance(plugin).location(),
                                    requiredVersion,
                                    kindName,
                                    serverSpiVersion,
                                    requiredVersion.major() == serverSpiVersion.major()
                                            ? "a newer server, or an older version of the plugin"
                                            : "a compatible version of the plugin"));
        }
        P duplicate = byName.putIfAbsent(plugin.name(), plugin);
        if (duplicate != null) {
            throw new ConfigException(
                    "two %s plugins are named \"%s\": %s and %s; remove one of them"
                            .formatted(
                                    kindName,
                                    plugin.name(),
                                    PluginOrigin.ofInstance(duplicate).location(),
                                    PluginOrigin.ofInstance(plugin).location()));
        }
    }

    String kindName() {
        return kindName;
    }

    Optional<Setting<PluginOptions>> settingsFlag() {
        return settingsFlag;
    }

    Class<P> service() {
        return service;
    }

    /** Returns all plugins, sorted by name. */
    Collection<P> all() {
        return byName.values();
    }

    /**
     * Returns a plugin by name.
     *
     * @throws ConfigException if it is not installed; the message lists the installed plugins
     */
    P find(String name) {
        P plugin = byName.get(name);
        if (plugin != null) return plugin;
        throw unknown(kindName, name, byName.keySet(), String.join(", ", byName.keySet()));
    }

    /**
     * Returns the error for a plugin that is not installed.
     *
     * @param role what the plugin was selected as
     * @param installed the plugins for that role, which {@code summary} describes
     */
    ConfigException unknown(String role, String name, Set<String> installed, String summary) {
        String suggestion =
                ClosestMatch.find(name, installed)
                        .map("; did you mean \"%s\"?"::formatted)
                        .orElse(".");
        String found = installed.isEmpty() ? " No such plugin is installed" : " Found: " + summary;
        String problem = "unknown " + role + " plugin \"" + name + "\"" + suggestion + found;
        return new ConfigException(problem + PluginArtifacts.hint(kindName, name));
    }
}
