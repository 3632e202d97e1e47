package io.quorate.engine.server.network;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.plugin.PluginOrigin;

import java.lang.module.Configuration;
import java.lang.module.FindException;
import java.lang.module.ModuleFinder;
import java.lang.module.ResolutionException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;

/**
 * Loads the parts of the server that are kept in subdirectories of {@code lib}, off the module
 * path, so that a member that does not use them never opens their jars (ADR 34).
 */
final class OptionalModules {
    private OptionalModules() {}

    /**
     * Finds a service among the server's own classes, as in an embedded server, or else in a new
     * layer.
     *
     * @param name the subdirectory of {@code lib}, and the module's name after {@code engine/}
     * @param flag the flag that requires the module
     * @throws ConfigException if the module is not installed
     */
    static <S> S load(Class<S> service, String name, String flag) {
        return ServiceLoader.load(service, OptionalModules.class.getClassLoader())
                .findFirst()
                .orElseGet(() ->
                        ServiceLoader.load(defineLayer(name, flag), service)
                                .findFirst()
                                .orElseThrow());
    }

    private static ModuleLayer defineLayer(String name, String flag) {
        Path directory =
                Path.of(PluginOrigin.of(OptionalModules.class).location()).resolveSibling(name);
        ModuleLayer parent =
                Objects.requireNonNullElse(
                        OptionalModules.class.getModule().getLayer(), ModuleLayer.boot());
        try {
            // The second finder supplies the libraries in lib that the server itself does not need.
            Configuration configuration =
                    parent.configuration()
                            .resolve(
                                    ModuleFinder.of(directory),
                                    ModuleFinder.of(
                                            Objects.requireNonNullElse(
                                                    directory.getParent(), directory)),
                                    Set.of("io.quorate.engine." + name.replace('-', '.')));
            return parent.defineModulesWithOneLoader(
                    configuration, OptionalModules.class.getClassLoader());
        } catch (FindException | ResolutionException | LayerInstantiationException e) {
            throw new ConfigException(
                    "%s is set, but the module engine/%s cannot be loaded from %s (%s); remove the flag, or use the full distribution"
                            .formatted(flag, name, directory, e.getMessage()),
                    e);
        }
    }
}
