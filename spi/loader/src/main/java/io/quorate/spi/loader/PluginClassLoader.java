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
import java.util.stream.Collectors;

/**
 * Defines the classes of one plugin. They belong to its unnamed module unless {@link PluginLayer}
 * has defined modules to this loader. Thread-safe.
 */
final class PluginClassLoader extends URLClassLoader {
    static {
        registerAsParallelCapable();
    }

    private final List<PluginJar> jars;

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
            throw LinkageErrors.explain(name, e);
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
