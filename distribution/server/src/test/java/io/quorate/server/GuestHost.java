package io.quorate.server;

import java.io.File;
import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * A container that deploys {@link GuestApplication} in a class loader, and then expects that loader
 * to be garbage-collected. It uses only the JDK, and its calling thread outlives the application.
 */
final class GuestHost {
    private static final String APPLICATION = "io.quorate.server.GuestApplication";
    private static final String HELIDON_TIME = "io.helidon.http.DateTime";

    /** Shorter than the lifetime of a pooled HTTP connection, whose timer must be cancelled. */
    private static final Duration UNLOAD_TIMEOUT = Duration.ofSeconds(40);

    /** The context class loader with which the application is called. */
    enum Context {
        /** The loader of the application and Quorate. */
        APPLICATION,
        /** A loader that sees neither Quorate nor Helidon. */
        HOST,
        /** An unrelated loader with other copies of all libraries. */
        HOST_WITH_HELIDON,
        /** Null. */
        NONE,
        /** A child of the system class loader, which has Quorate. It prefers its own Helidon. */
        CHILD_WITH_HELIDON
    }

    private GuestHost() {}

    static void main(String[] arguments) {
        try {
            var queue = new ReferenceQueue<ClassLoader>();
            awaitCollected(deploy(queue), queue);
            System.exit(0);
        } catch (Exception | Error e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static Reference<ClassLoader> deploy(ReferenceQueue<ClassLoader> queue)
            throws Exception {
        Context context = Context.valueOf(System.getProperty("guest.context"));
        ClassLoader system = ClassLoader.getSystemClassLoader();
        boolean shared = context == Context.CHILD_WITH_HELIDON;
        Thread thread = Thread.currentThread();
        try (URLClassLoader loader =
                shared ? new HelidonFirstLoader() : loaderWithoutHelidonsTimer()) {
            thread.setContextClassLoader(
                    switch (context) {
                        case APPLICATION, CHILD_WITH_HELIDON -> loader;
                        case HOST -> system;
                        case HOST_WITH_HELIDON -> isolatedLoader();
                        case NONE -> null;
                    });
            ((Callable<?>) loader.loadClass(APPLICATION).getConstructor().newInstance()).call();
            return new WeakReference<>(loader, queue);
        } finally {
            thread.setContextClassLoader(system);
        }
    }

    private static void awaitCollected(
            Reference<ClassLoader> loader, ReferenceQueue<ClassLoader> queue)
            throws InterruptedException {
        long deadline = System.nanoTime() + UNLOAD_TIMEOUT.toNanos();
        while (System.nanoTime() - deadline < 0) {
            System.gc();
            if (queue.remove(500) == loader) return;
        }
        throw new AssertionError(
                "the class loader is retained; threads: " + Thread.getAllStackTraces().keySet());
    }

    private static URLClassLoader isolatedLoader() throws IOException {
        return new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader());
    }

    /**
     * Helidon's timer thread never ends, and would hide any leak of Quorate. So the parent of the
     * returned loader has the timer's classes, and has started it.
     */
    private static URLClassLoader loaderWithoutHelidonsTimer() throws Exception {
        var parent =
                new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader()) {
                    @Override
                    protected Class<?> findClass(String name) throws ClassNotFoundException {
                        if (name.startsWith(HELIDON_TIME)) return super.findClass(name);
                        throw new ClassNotFoundException(name);
                    }

                    @Override
                    public URL findResource(String name) {
                        return null;
                    }

                    @Override
                    public Enumeration<URL> findResources(String name) {
                        return Collections.emptyEnumeration();
                    }
                };
        parent.loadClass(HELIDON_TIME).getMethod("timestamp").invoke(null);
        return new URLClassLoader(classPath(), parent);
    }

    private static URL[] classPath() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("guest.class.path").split(File.pathSeparator)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return urls.toArray(URL[]::new);
    }

    /** Like a web application's loader, with only Helidon in {@code WEB-INF/lib}. */
    private static final class HelidonFirstLoader extends URLClassLoader {
        HelidonFirstLoader() throws IOException {
            super(classPath(), ClassLoader.getSystemClassLoader());
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve)
                throws ClassNotFoundException {
            if (!name.startsWith("io.helidon.")) return super.loadClass(name, resolve);
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }
}
