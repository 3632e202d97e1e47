package io.quorate.engine.server.plugin;

import java.lang.module.ModuleDescriptor;
import java.net.URI;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Optional;

/**
 * The version and location of a plugin.
 *
 * @param version the module version, or {@code unknown}
 * @param location the path of the jar or class directory
 */
public record PluginOrigin(String version, String location) {
    public static PluginOrigin of(Class<?> type) {
        return new PluginOrigin(version(type), location(type));
    }

    /**
     * Returns the last one or two directories of the location, such as {@code lib/} or {@code
     * plugins/acme}.
     */
    String shortLocation() {
        Path parent = Path.of(location).getParent();
        if (parent == null || parent.getFileName() == null) return location;
        Path grandparent = parent.getParent();
        boolean inPluginDirectory =
                grandparent != null
                        && grandparent.getFileName() != null
                        && grandparent.getFileName().toString().equals("plugins");
        return inPluginDirectory ? "plugins/" + parent.getFileName() : parent.getFileName() + "/";
    }

    private static String version(Class<?> type) {
        ModuleDescriptor descriptor = type.getModule().getDescriptor();
        return Optional.ofNullable(descriptor)
                .flatMap(ModuleDescriptor::rawVersion)
                .orElse("unknown");
    }

    private static String location(Class<?> type) {
        ModuleLayer layer = type.getModule().getLayer();
        if (layer != null) {
            return layer.configuration()
                    .findModule(type.getModule().getName())
                    .flatMap(module -> module.reference().location())
                    .map(PluginOrigin::path)
                    .orElse("unknown");
        }
        CodeSource source = type.getProtectionDomain().getCodeSource();
        return source == null ? "unknown" : source.getLocation().getPath();
    }

    private static String path(URI location) {
        return location.getScheme().equals("file") ? location.getPath() : location.toString();
    }
}
