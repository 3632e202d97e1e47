package io.quorate.spi.loader;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;

/**
 * Defines the classes of one plugin. They belong to its unnamed module unless {@link PluginLayer}
 * has defined modules to this loader. Thread-safe.
 */
final class PluginClassLoader extends URLClassLoader {
    private static final System.Logger LOG = System.getLogger(PluginClassLoader.class.getName());

    static {
        registerAsParallelCapable();
    }

    /** The packages of the JDK that are open to this plugin, as {@code module/package}. */
    final Set<String> openedPackages = new ConcurrentSkipListSet<>();

    private final List<PluginJar> jars;
    private final Set<String> reportedModules = ConcurrentHashMap.newKeySet();

    PluginClassLoader(String name, List<PluginJar> jars, ApiClassLoader parent) {
        super(name, jars.stream().map(PluginClassLoader::url).toArray(URL[]::new), parent);
        this.jars = jars;
    }

    private static URL url(PluginJar jar) {
        try {
            return jar.path().toUri().toURL();
        } catch (MalformedURLException e) {
            throw new AssertionError("every path converts to a URL", e);
        }
    }

    /** Rejects a second copy of a provider, such as an old version that would take precedence. */
    void requireUnique(Class<?> provider) {
        List<String> copies =
                resources(provider.getName().replace('.', '/') + ".class")
                        .map(url -> url.getPath().replaceFirst(".*/([^/]*)!/.*", "$1"))
                        .toList();
        if (copies.size() < 2) return;
        throw new PluginLoadException(
                "%s each contain the provider %s; keep only one of these jars"
                        .formatted(String.join(" and ", copies), provider.getName()),
                null);
    }

    /** Returns the jar from which this loader has defined a class. */
    Optional<PluginJar> jarOf(Class<?> type) {
        String location = String.valueOf(type.getProtectionDomain().getCodeSource().getLocation());
        return jars.stream().filter(jar -> url(jar).toString().equals(location)).findFirst();
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        try {
            return super.findClass(name);
        } catch (ClassNotFoundException e) {
            String module = LinkageErrors.absentJdkModuleOf(name).orElseThrow(() -> e);
            var missing = new LinkageErrors.MissingJdkModuleException(name, module);
            // The caller may discard the exception, or log only the error that it causes.
            if (reportedModules.add(module)) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "plugin looked up a class of a missing JDK module",
                        missing);
            }
            throw missing;
        }
    }

    @Override
    protected @Nullable Class<?> findClass(@Nullable String moduleName, String name) {
        try {
            return super.findClass(name);
        } catch (ClassNotFoundException e) {
            return null;
        }
    }

    @Override
    protected @Nullable URL findResource(@Nullable String moduleName, String name)
            throws IOException {
        if (moduleName == null) return findResource(name);
        for (PluginJar jar : jars) {
            if (jar.descriptor().filter(module -> module.name().equals(moduleName)).isEmpty()) {
                continue;
            }
            String prefix = "jar:" + url(jar) + "!/";
            for (URL resource : Collections.list(super.findResources(name))) {
                if (resource.toString().startsWith(prefix)) return resource;
            }
        }
        return null;
    }

    /**
     * Adds the {@code provides} clauses to the service files, so that a plugin that is written as a
     * module also works if one of its libraries puts it on a class path.
     */
    @Override
    public Enumeration<URL> findResources(String name) throws IOException {
        if (!name.startsWith(PluginJar.SERVICES)
                || jars.stream().noneMatch(PluginJar::isPluginModule)) {
            return super.findResources(name);
        }
        String service = name.substring(PluginJar.SERVICES.length());
        String providers =
                jars.stream()
                        .filter(jar -> !jar.serviceFiles().contains(service))
                        .flatMap(jar -> jar.providersOf(service))
                        .collect(Collectors.joining("\n"));
        List<URL> files = Collections.list(super.findResources(name));
        if (!providers.isEmpty()) {
            files.add(URL.of(URI.create("provides:" + service), new TextHandler(providers)));
        }
        return Collections.enumeration(files);
    }

    /** Serves a fixed text. */
    private static final class TextHandler extends URLStreamHandler {
        private final String text;

        TextHandler(String text) {
            this.text = text;
        }

        @Override
        protected URLConnection openConnection(URL url) {
            return new URLConnection(url) {
                @Override
                public void connect() {}

                @Override
                public InputStream getInputStream() {
                    return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
                }
            };
        }
    }
}
