package io.quorate.spi.loader;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Driver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The jars of one plugin directory, and their class loader. Thread-safe.
 *
 * <p>The jars form a module layer if each has a module descriptor and one of those provides an SPI.
 * Otherwise, they form a class path: first the jars that declare a provider, then the others by
 * name.
 */
public final class PluginBundle {
    private static final System.Logger LOG = System.getLogger(PluginBundle.class.getName());

    /** A service loader may not advance after a failure. */
    private static final int MAX_JDBC_DRIVERS = 100;

    private final Path directory;
    private final List<PluginJar> jars;
    private final ApiClassLoader api;
    private final PluginClassLoader loader;

    private PluginBundle(Path directory) {
        this.directory = directory;
        this.jars = readJars(directory);
        List<SharedModule> shared = SharedModule.visibleTo(jars);
        this.api = new ApiClassLoader(shared);
        this.loader = new PluginClassLoader("plugin-" + directory.getFileName(), jars, api);
        List<Module> modules = new ArrayList<>(List.of(loader.getUnnamedModule()));
        if (jars.stream().allMatch(jar -> jar.descriptor().isPresent())
                && jars.stream().anyMatch(PluginJar::isPluginModule)) {
            modules.addAll(PluginLayer.define(jars, shared, loader));
        }
        for (PluginJar jar : jars) {
            if (jar.declaresPlugin()) loader.openedPackages.addAll(JdkPackages.open(jar, modules));
        }
    }

    /**
     * Loads the jars that are directly in a directory, and registers their JDBC drivers.
     *
     * @throws PluginLoadException if a jar is unreadable, or the modules do not resolve
     */
    public static PluginBundle load(Path directory) {
        var bundle = new PluginBundle(directory.toAbsolutePath());
        try (var _ = ContextScope.enter(bundle.loader)) {
            bundle.registerJdbcDrivers();
        }
        return bundle;
    }

    /** Closes the jars. The plugin can load no further class afterwards. */
    public void unload() throws IOException {
        loader.close();
    }

    /** Returns whether a plugin would load this file. */
    public static boolean isJar(Path path) {
        return path.toString().endsWith(".jar") && Files.isRegularFile(path);
    }

    private static List<PluginJar> readJars(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(PluginBundle::isJar)
                    .map(PluginJar::read)
                    .sorted(
                            Comparator.comparing(PluginJar::declaresPlugin)
                                    .reversed()
                                    .thenComparing(PluginJar::path))
                    .toList();
        } catch (IOException e) {
            throw new PluginLoadException(
                    "cannot list the jars in %s (%s); check the path and its permissions"
                            .formatted(directory, e),
                    e);
        }
    }

    /**
     * {@code DriverManager} searches only once per JVM, and so finds the drivers of one plugin at
     * most. A driver registers itself when it is loaded. As on a class path, a broken one is
     * skipped.
     */
    private void registerJdbcDrivers() {
        Iterator<Driver> drivers = ServiceLoader.load(Driver.class, loader).iterator();
        for (int i = 0; i < MAX_JDBC_DRIVERS; i++) {
            try {
                if (!drivers.hasNext()) return;
                drivers.next();
            } catch (ServiceConfigurationError | LinkageError e) {
                LOG.log(System.Logger.Level.WARNING, "skipped a JDBC driver of a plugin", e);
            }
        }
    }

    /**
     * Instantiates the providers of an SPI, each behind a {@link ContextProxy}.
     *
     * @return empty if no jar declares one
     * @throws PluginLoadException if one cannot be instantiated
     */
    public <P> List<P> providers(Class<P> service) {
        String declaringJars =
                jars.stream()
                        .filter(jar -> jar.declares(service.getName()))
                        .map(jar -> jar.path().toString())
                        .collect(Collectors.joining(" or "));
        if (declaringJars.isEmpty()) return List.of();
        PluginBundle.class.getModule().addUses(service);
        try (var _ = ContextScope.enter(loader)) {
            return ServiceLoader.load(service, loader).stream()
                    .map(provider -> {
                        loader.requireUnique(provider.type());
                        return ContextProxy.wrap(service, provider.get(), loader);
                    })
                    .toList();
        } catch (ServiceConfigurationError | LinkageError | SecurityException e) {
            String remedy =
                    e instanceof SecurityException
                            ? "if the jar is shaded, leave out the signature files META-INF/*.SF of its libraries"
                            : "the declared class must exist, implement that interface and be public, with a public constructor that has no parameters and does not fail";
            throw new PluginLoadException(
                    "the %s in %s cannot be instantiated: %s"
                            .formatted(
                                    service.getSimpleName(),
                                    declaringJars,
                                    LinkageErrors.describeWithRemedy(e, remedy)),
                    e);
        }
    }

    /** Returns the error for a directory that provides none of the given SPIs. */
    public PluginLoadException missingProvider(List<? extends Class<?>> services) {
        return new PluginLoadException(
                "no plugin found in %s: none of its jars (%s) declares a provider. Put the name of the provider's class in the file META-INF/services/INTERFACE, where INTERFACE is one of %s; or remove the directory if it is not a plugin"
                        .formatted(
                                directory,
                                String.join(", ", fileNames(jars.stream())),
                                services.stream()
                                        .map(Class::getName)
                                        .collect(Collectors.joining(", "))),
                null);
    }

    /** Returns the file names of the jars with classes that the server's copies replace. */
    public List<String> shadowedJars() {
        return fileNames(
                jars.stream().filter(jar -> jar.packages().stream().anyMatch(api::isShared)));
    }

    private static List<String> fileNames(Stream<PluginJar> jars) {
        return jars.map(jar -> String.valueOf(jar.path().getFileName())).toList();
    }

    /**
     * Returns the sorted JDK packages that are open to a class's plugin, as {@code module/package}.
     */
    public static List<String> openedPackages(Class<?> type) {
        return type.getClassLoader() instanceof PluginClassLoader loader
                ? List.copyOf(loader.openedPackages)
                : List.of();
    }

    /** The jar of a class, and the version in its descriptor, manifest or file name. */
    public record Source(Path jar, Optional<String> version) {}

    /** Returns the source of a class, or empty if it is not from a plugin directory. */
    public static Optional<Source> sourceOf(Class<?> type) {
        return type.getClassLoader() instanceof PluginClassLoader loader
                ? loader.jarOf(type).map(jar -> new Source(jar.path(), jar.version()))
                : Optional.empty();
    }
}
