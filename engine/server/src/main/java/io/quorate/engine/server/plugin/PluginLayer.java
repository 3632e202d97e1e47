package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;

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
 * The jars of one plugin, loaded into their own {@link ModuleLayer} on top of the server's.
 *
 * @param path the plugin's directory
 * @param modules the names of its modules
 */
record PluginLayer(Path path, Set<String> modules, ModuleLayer layer) {
    private static final String SPI_PACKAGE_PREFIX = "io.quorate.spi.";

    /**
     * Returns the sorted subdirectories of a plugin directory, skipping hidden and empty ones.
     * Misplaced jars are rejected, because they would otherwise be silently ignored.
     *
     * @param pluginsDir the plugin directory, which need not exist
     */
    static List<Path> listDirectories(Optional<Path> pluginsDir) {
        if (pluginsDir.isEmpty() || !Files.isDirectory(pluginsDir.get())) return List.of();
        return listEntries(pluginsDir.get()).stream()
                .filter(PluginLayer::isPluginDirectory)
                .toList();
    }

    private static boolean isPluginDirectory(Path entry) {
        if (entry.getFileName().toString().startsWith(".")) return false;
        if (isJar(entry)) {
            throw new ConfigException(
                    entry
                            + " is not in a plugin subdirectory; put each plugin's jars into a"
                            + " separate subdirectory");
        }
        if (!Files.isDirectory(entry)) return false;
        List<Path> content = listEntries(entry);
        if (content.isEmpty()) return false;
        if (content.stream().anyMatch(PluginLayer::isJar)) return true;
        throw new ConfigException(
                "there is no jar in "
                        + entry
                        + "; put the plugin's jars directly into it, or remove the directory");
    }

    private static boolean isJar(Path path) {
        return path.toString().endsWith(".jar") && Files.isRegularFile(path);
    }

    private static List<Path> listEntries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (IOException e) {
            throw new ConfigException("cannot read the plugins in " + directory + ": " + e, e);
        }
    }

    /**
     * Loads the jars of a directory.
     *
     * @throws ConfigException if they cannot be loaded or contain a copy of the SPI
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
                            + "; remove the directory, or install the plugin again",
                    e);
        }
    }

    /**
     * Rejects a bundled copy of the SPI. A provider would implement that copy's interface and never
     * be found.
     */
    private static void rejectBundledSpi(Path directory, ModuleReference module) {
        boolean containsSpi =
                module.descriptor().packages().stream()
                        .anyMatch(p -> p.startsWith(SPI_PACKAGE_PREFIX));
        if (!containsSpi) return;
        String jar = module.location().map(Path::of).map(Path::toString).orElse("a jar");
        throw new ConfigException(
                "the plugin in "
                        + directory
                        + " bundles a copy of the SPI in "
                        + jar
                        + "; plugins must use the server's SPI. Remove it from the plugin:"
                        + " in Maven, declare the SPI with scope provided");
    }

    /**
     * Grants the plugin native access, because {@code --enable-native-access} does not apply to
     * custom layers. This adds no risk: whoever can install jars can already run arbitrary code. If
     * the server itself has no native access, plugins get none either, and the JVM prints a warning
     * when they use it.
     */
    @SuppressWarnings("restricted")
    private static void enableNativeAccess(ModuleLayer.Controller controller) {
        if (!PluginLayer.class.getModule().isNativeAccessEnabled()) return;
        for (Module module : controller.layer().modules()) controller.enableNativeAccess(module);
    }
}
