package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.spi.loader.PluginBundle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the directories of the installed plugins. */
final class PluginDirectories {
    private PluginDirectories() {}

    /**
     * Returns the sorted subdirectories of a plugin directory, skipping hidden and empty ones.
     * Misplaced jars are rejected, because they would otherwise be silently ignored.
     *
     * @param pluginsDir the plugin directory, which need not exist
     */
    static List<Path> list(Optional<Path> pluginsDir) {
        if (pluginsDir.isEmpty() || !Files.isDirectory(pluginsDir.get())) return List.of();
        return listEntries(pluginsDir.get()).stream()
                .filter(PluginDirectories::isPluginDirectory)
                .toList();
    }

    private static boolean isPluginDirectory(Path entry) {
        if (entry.getFileName().toString().startsWith(".")) return false;
        if (PluginBundle.isJar(entry)) {
            throw new ConfigException(
                    entry
                            + " is not in a plugin subdirectory; put each plugin's jars into a"
                            + " separate subdirectory");
        }
        if (!Files.isDirectory(entry)) return false;
        List<Path> content = listEntries(entry);
        if (content.isEmpty()) return false;
        if (content.stream().anyMatch(PluginBundle::isJar)) return true;
        throw new ConfigException(
                "there is no jar in "
                        + entry
                        + "; put the plugin's jars directly into it, or remove the directory");
    }

    private static List<Path> listEntries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (IOException e) {
            throw new ConfigException("cannot read the plugins in " + directory + ": " + e, e);
        }
    }
}
