package io.quorate.spi.loader;

import org.jspecify.annotations.Nullable;

import java.lang.module.ResolvedModule;
import java.net.URL;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The parent of a plugin's class loader. It exposes the JDK and some {@linkplain SharedModule
 * modules of the server}, and defines no classes. Thread-safe.
 */
final class ApiClassLoader extends ClassLoader {
    /** The class loader of the server or, in the TCK, of the test. */
    static final ClassLoader HOST = ApiClassLoader.class.getClassLoader();

    /** The platform class loader would find these, although they are not part of the JDK. */
    private static final Set<String> MODULE_PATH_PACKAGES =
            ModuleLayer.boot().configuration().modules().stream()
                    .filter(module -> !isJdk(module))
                    .flatMap(module -> module.reference().descriptor().packages().stream())
                    .collect(Collectors.toUnmodifiableSet());

    static {
        registerAsParallelCapable();
    }

    private final List<SharedModule> shared;

    ApiClassLoader(List<SharedModule> shared) {
        super("plugin-api", getPlatformClassLoader());
        this.shared = shared;
    }

    static boolean isJdk(ResolvedModule module) {
        return module.reference()
                .location()
                .filter(uri -> "jrt".equals(uri.getScheme()))
                .isPresent();
    }

    /** Returns whether a package or class is on the list. */
    boolean isShared(String name) {
        for (SharedModule module : shared) {
            if (module.contains(name)) return true;
        }
        return false;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        String packageName = name.substring(0, Math.max(0, name.lastIndexOf('.')));
        if (isShared(packageName) || isShared(name)) return HOST.loadClass(name);
        if (MODULE_PATH_PACKAGES.contains(packageName)) throw new ClassNotFoundException(name);
        return getParent().loadClass(name);
    }

    /** Finds the class files of shared packages, which bytecode generators read. */
    @Override
    protected @Nullable URL findResource(String name) {
        return isShared(PluginJar.packageOfResource(name)) ? HOST.getResource(name) : null;
    }
}
