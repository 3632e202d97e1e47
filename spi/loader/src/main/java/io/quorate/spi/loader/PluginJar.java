package io.quorate.spi.loader;

import java.io.IOException;
import java.io.InputStream;
import java.lang.module.InvalidModuleDescriptorException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleDescriptor.Provides;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The metadata of one jar of a plugin.
 *
 * @param descriptor the explicit module descriptor, if there is a valid one
 * @param addOpens the entries of that attribute of the manifest
 * @param serviceFiles the names of the files in {@code META-INF/services}
 * @param packages the packages that have classes
 */
record PluginJar(
        Path path,
        Optional<ModuleDescriptor> descriptor,
        Optional<String> manifestVersion,
        List<String> addOpens,
        Set<String> serviceFiles,
        Set<String> packages) {
    static final String SERVICES = "META-INF/services/";
    static final String SPI_PREFIX = "io.quorate.spi.";

    private static final Pattern FILE_VERSION = Pattern.compile("-(\\d+(?:[.-].*)?)\\.jar$");

    static PluginJar read(Path path) {
        try (var jar = new JarFile(path.toFile(), false, JarFile.OPEN_READ, Runtime.version())) {
            Set<String> services = new HashSet<>();
            Set<String> packages = new HashSet<>();
            jar.stream()
                    .map(JarEntry::getName)
                    .forEach(name -> {
                        if (name.startsWith(SERVICES)) {
                            services.add(name.substring(SERVICES.length()));
                        }
                        if (name.endsWith(".class")) packages.add(packageOfResource(name));
                    });
            Attributes manifest =
                    Objects.requireNonNullElse(jar.getManifest(), new Manifest())
                            .getMainAttributes();
            var version =
                    Optional.ofNullable(manifest.getValue(Attributes.Name.IMPLEMENTATION_VERSION));
            String opens = Objects.requireNonNullElse(manifest.getValue("Add-Opens"), "").strip();
            List<String> addOpens = opens.isEmpty() ? List.of() : List.of(opens.split(" +"));
            return new PluginJar(path, readDescriptor(jar), version, addOpens, services, packages);
        } catch (IOException e) {
            throw new PluginLoadException(
                    "cannot read %s (%s); check its permissions, or replace it with a complete jar"
                            .formatted(path, e),
                    e);
        }
    }

    private static Optional<ModuleDescriptor> readDescriptor(JarFile jar) throws IOException {
        JarEntry entry = jar.getJarEntry("module-info.class");
        if (entry == null) return Optional.empty();
        try (InputStream in = jar.getInputStream(entry)) {
            return Optional.of(ModuleDescriptor.read(in));
        } catch (InvalidModuleDescriptorException e) {
            // A class path ignores the descriptor, so shaded jars can have an invalid one.
            return Optional.empty();
        }
    }

    static String packageOfResource(String name) {
        return name.substring(0, Math.max(0, name.lastIndexOf('/'))).replace('/', '.');
    }

    /** Returns the {@code provides} clauses of the descriptor. */
    private Stream<Provides> provides() {
        return descriptor.stream().flatMap(module -> module.provides().stream());
    }

    /** Returns the descriptor's providers of a service, except those that shading has moved. */
    Stream<String> providersOf(String service) {
        return provides()
                .filter(clause -> clause.service().equals(service))
                .flatMap(clause -> clause.providers().stream())
                .filter(type -> packages.contains(type.substring(0, type.lastIndexOf('.'))));
    }

    /** Returns the services that the jar declares in either way. */
    private Stream<String> services() {
        return Stream.concat(serviceFiles.stream(), provides().map(Provides::service));
    }

    boolean declares(String service) {
        return services().anyMatch(service::equals);
    }

    boolean declaresPlugin() {
        return services().anyMatch(service -> service.startsWith(SPI_PREFIX));
    }

    /** Distinguishes a plugin's descriptor from one that shading has copied from a library. */
    boolean isPluginModule() {
        return provides().anyMatch(clause -> clause.service().startsWith(SPI_PREFIX));
    }

    /** Returns the version in the descriptor, the manifest or the file name, in that order. */
    Optional<String> version() {
        return descriptor
                .filter(_ -> isPluginModule())
                .flatMap(ModuleDescriptor::rawVersion)
                .or(() -> manifestVersion)
                .or(() ->
                        FILE_VERSION
                                .matcher(String.valueOf(path.getFileName()))
                                .results()
                                .map(match -> match.group(1))
                                .findFirst());
    }
}
