package io.quorate.engine.server.plugin;

import io.quorate.api.http.server.ConfigException;

import java.io.IOException;
import java.lang.module.Configuration;
import java.lang.module.FindException;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.lang.module.ResolutionException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The jars of one plugin, as a {@link ModuleLayer} of their own above the server's.
 *
 * @param path the folder
 * @param modules what the jars are, by name
 */
record PluginLayer(Path path, Set<String> modules, ModuleLayer layer) {
    private static final String SPI_PACKAGE_PREFIX = "io.quorate.spi.";

    /**
     * The folders below a plugins directory, sorted. Hidden and empty ones are none; what looks
     * like a plugin in the wrong place is refused, for nobody would notice that it is not loaded.
     *
     * @param plugins may be missing
     */
    static List<Path> listDirectories(Optional<Path> plugins) {
        if (plugins.isEmpty() || !Files.isDirectory(plugins.get())) return List.of();
        return entries(plugins.get()).stream().filter(PluginLayer::isPlugin).toList();
    }

    private static boolean isPlugin(Path entry) {
        if (entry.getFileName().toString().startsWith(".")) return false;
        if (isJar(entry)) {
            throw new ConfigException(
                    entry + " has no folder: each plugin has one of its own, with all its jars");
        }
        if (!Files.isDirectory(entry)) return false;
        List<Path> content = entries(entry);
        if (content.isEmpty()) return false;
        if (content.stream().anyMatch(PluginLayer::isJar)) return true;
        throw new ConfigException(
                "there is no jar in "
                        + entry
                        + "; put the jars of the plugin right into it, or remove the folder");
    }

    private static boolean isJar(Path path) {
        return path.toString().endsWith(".jar") && Files.isRegularFile(path);
    }

    private static List<Path> entries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (IOException e) {
            throw new ConfigException("cannot read the plugins in " + directory + ": " + e, e);
        }
    }

    /**
     * @throws ConfigException for jars that cannot be loaded, or that the server has itself
     */
    static PluginLayer load(Path directory) {
        ModuleLayer serverLayer = PluginLayer.class.getModule().getLayer();
        ModuleLayer parent = serverLayer == null ? ModuleLayer.boot() : serverLayer;
        try {
            ModuleFinder finder = ModuleFinder.of(directory);
            Set<ModuleReference> references = finder.findAll();
            references.forEach(module -> rejectBundledSpi(directory, module));
            Set<String> names =
                    references.stream()
                            .map(module -> module.descriptor().name())
                            .collect(Collectors.toCollection(TreeSet::new));
            Configuration configuration =
                    parent.configuration().resolveAndBind(finder, ModuleFinder.of(), names);
            ModuleLayer.Controller controller =
                    ModuleLayer.defineModulesWithOneLoader(
                            configuration, List.of(parent), ClassLoader.getPlatformClassLoader());
            enableNativeAccess(controller);
            return new PluginLayer(directory, names, controller.layer());
        } catch (FindException | ResolutionException | LayerInstantiationException e) {
            throw new ConfigException(
                    "the jars in "
                            + directory
                            + " cannot be loaded as a plugin: "
                            + e.getMessage()
                            + "; remove the folder, or install the plugin again",
                    e);
        }
    }

    /** A provider of another copy's interface is none of the server's, and would not be found. */
    private static void rejectBundledSpi(Path directory, ModuleReference module) {
        boolean containsSpi =
                module.descriptor().packages().stream()
                        .anyMatch(p -> p.startsWith(SPI_PACKAGE_PREFIX));
        if (!containsSpi) return;
        String jar = module.location().map(Path::of).map(Path::toString).orElse("a jar");
        throw new ConfigException(
                "the plugin in "
                        + directory
                        + " brings a copy of the SPI, in "
                        + jar
                        + "; the server has the SPI, and finds no plugin that uses another. Remove"
                        + " it from the plugin: in Maven the SPI has the scope provided");
    }

    /**
     * A plugin may bring native code: users who can put jars there can run anything in this process
     * anyway, and the JVM's own option reaches no module of a layer. Where the server itself has no
     * native access, its plugins get none, and the JVM warns of them.
     */
    @SuppressWarnings("restricted")
    private static void enableNativeAccess(ModuleLayer.Controller controller) {
        if (!PluginLayer.class.getModule().isNativeAccessEnabled()) return;
        for (Module module : controller.layer().modules()) controller.enableNativeAccess(module);
    }
}
