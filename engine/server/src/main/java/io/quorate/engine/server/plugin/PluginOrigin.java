package io.quorate.engine.server.plugin;

import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.loader.PluginBundle;

import java.io.File;
import java.lang.module.ModuleDescriptor;
import java.net.URI;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Optional;

/**
 * The version and location of a plugin.
 *
 * @param version the version of the module or jar, or {@code unknown}
 * @param location the path of the jar or class directory
 * @param loader {@code built-in}, {@code class-path} or {@code module-layer}
 */
public record PluginOrigin(String version, String location, String loader) {
    /** Returns the origin of a provider, or of another object of its plugin. */
    static PluginOrigin ofInstance(Object instance) {
        return of(ContextProxy.targetClass(instance));
    }

    public static PluginOrigin of(Class<?> type) {
        return PluginBundle.sourceOf(type)
                .map(source ->
                        new PluginOrigin(
                                source.version().orElse("unknown"),
                                source.jar().toString(),
                                type.getModule().isNamed() ? "module-layer" : "class-path"))
                .orElseGet(() -> new PluginOrigin(version(type), location(type), "built-in"));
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
                .or(() -> Optional.ofNullable(type.getPackage().getImplementationVersion()))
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
        return source == null || source.getLocation() == null
                ? "unknown"
                : new File(source.getLocation().getPath()).getPath();
    }

    private static String path(URI location) {
        return location.getScheme().equals("file")
                ? new File(location.getPath()).getPath()
                : location.toString();
    }
}
