package io.quorate.spi.loader;

import java.lang.module.Configuration;
import java.lang.module.FindException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleDescriptor.Requires;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.module.ModuleReference;
import java.lang.module.ResolutionException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Defines the jars of a fully modular plugin as a {@link ModuleLayer}. The plugin's class loader
 * still decides which classes it can see, whatever its modules read.
 */
final class PluginLayer implements ModuleFinder {
    private static final Module HOST = PluginLayer.class.getModule();
    private static final ModuleLayer PARENT =
            Objects.requireNonNullElse(HOST.getLayer(), ModuleLayer.boot());
    private static final String ALTERNATIVE =
            "or replace the plugin's module-info.java with a file in META-INF/services, which puts it on a class path";

    private final Map<String, ModuleReference> modules = new HashMap<>();
    private final Map<String, Path> jarsByModule = new HashMap<>();
    private final Set<String> sharedNames = new HashSet<>();

    private PluginLayer() {}

    /**
     * Defines the modules to a loader that has not defined any class yet, and returns them.
     *
     * @throws PluginLoadException if they do not resolve
     */
    static Set<Module> define(
            List<PluginJar> jars, List<SharedModule> shared, PluginClassLoader loader) {
        var layer = new PluginLayer();
        try {
            shared.forEach(layer::addShared);
            for (PluginJar jar : jars) layer.addJar(jar.path());
            layer.checkRequires();
            return layer.define(loader);
        } catch (FindException | ResolutionException | LayerInstantiationException e) {
            throw new PluginLoadException(
                    "%s and its libraries do not form a module layer: %s; correct the modules, %s"
                            .formatted(
                                    jars.getFirst().path(), LinkageErrors.describe(e), ALTERNATIVE),
                    e);
        }
    }

    private void addShared(SharedModule module) {
        if (!HOST.isNamed()) modules.put(module.name(), placeholder(module));
        else if (PARENT.findModule(module.name()).isEmpty()) return;
        sharedNames.add(module.name());
    }

    /** Lets the resolver find a module that the host has on its class path, as most tests do. */
    private static ModuleReference placeholder(SharedModule module) {
        Set<String> packages =
                module.members().stream()
                        .filter(name -> !name.endsWith("."))
                        .collect(Collectors.toSet());
        var descriptor =
                ModuleDescriptor.newAutomaticModule(module.name()).packages(packages).build();
        return new ModuleReference(descriptor, null) {
            @Override
            public ModuleReader open() {
                throw new UnsupportedOperationException("the host's class loader has the content");
            }
        };
    }

    private void addJar(Path jar) {
        ModuleReference module = ModuleFinder.of(jar).findAll().iterator().next();
        String name = module.descriptor().name();
        if (sharedNames.contains(name)) return;
        modules.put(name, module);
        Path duplicate = jarsByModule.put(name, jar);
        if (duplicate != null) {
            throw new PluginLoadException(
                    "%s and %s both contain the module %s; remove one of them"
                            .formatted(duplicate, jar, name),
                    null);
        }
    }

    /** The resolver would also accept the modules of the server that are not shared. */
    private void checkRequires() {
        for (ModuleReference module : modules.values()) {
            for (Requires requires : module.descriptor().requires()) {
                String name = requires.name();
                if (requires.modifiers().contains(Requires.Modifier.STATIC) || isVisible(name)) {
                    continue;
                }
                String problem =
                        name.startsWith("java.") || name.startsWith("jdk.")
                                ? LinkageErrors.missingJdkModule(name)
                                : "the module %s, which the server does not provide; add its jar to the plugin, %s"
                                        .formatted(name, ALTERNATIVE);
                throw new PluginLoadException(
                        jarsByModule.get(module.descriptor().name()) + " requires " + problem,
                        null);
            }
        }
    }

    private boolean isVisible(String name) {
        return modules.containsKey(name)
                || sharedNames.contains(name)
                || PARENT.configuration()
                        .findModule(name)
                        .filter(ApiClassLoader::isJdk)
                        .isPresent();
    }

    /** Also grants native access, because {@code --enable-native-access} ignores custom layers. */
    @SuppressWarnings("restricted")
    private Set<Module> define(PluginClassLoader loader) {
        Configuration configuration =
                PARENT.configuration().resolve(this, ModuleFinder.of(), jarsByModule.keySet());
        // Not the loader's parent: ServiceLoader searches a layer once per loader of the chain.
        ClassLoader placeholders = new ClassLoader(null) {};
        ModuleLayer.Controller controller =
                ModuleLayer.defineModules(
                        configuration,
                        List.of(PARENT),
                        name -> sharedNames.contains(name) ? placeholders : loader);
        for (Module module : controller.layer().modules()) {
            if (!HOST.isNamed()) controller.addReads(module, HOST);
            if (HOST.isNativeAccessEnabled()) controller.enableNativeAccess(module);
        }
        return controller.layer().modules();
    }

    @Override
    public Optional<ModuleReference> find(String name) {
        return Optional.ofNullable(modules.get(name));
    }

    @Override
    public Set<ModuleReference> findAll() {
        return Set.copyOf(modules.values());
    }
}
