package io.quorate.spi.loader;

import java.util.ArrayList;
import java.util.List;

/**
 * Applies the manifest attribute {@code Add-Opens} (JEP 261) to the modules of one plugin.
 *
 * <p>{@code --add-opens} cannot name those modules, and options that depend on the installed
 * plugins would invalidate the AOT cache. The start scripts instead export the JDK's implementation
 * of that option to this module.
 */
final class JdkPackages {
    private static final System.Logger LOG = System.getLogger(JdkPackages.class.getName());
    private static final Module HOST = JdkPackages.class.getModule();

    private JdkPackages() {}

    /**
     * Opens the packages that a jar lists, and returns them as {@code module/package}. Like {@code
     * java -jar}, skips those that this JDK lacks.
     *
     * @throws PluginLoadException if this JVM does not allow it
     */
    static List<String> open(PluginJar jar, List<Module> targets) {
        List<String> opened = new ArrayList<>();
        for (String entry : jar.addOpens()) {
            String[] names = entry.split("/", 2);
            Module module =
                    ModuleLayer.boot()
                            .configuration()
                            .findModule(names[0])
                            .filter(ApiClassLoader::isJdk)
                            .flatMap(found -> ModuleLayer.boot().findModule(found.name()))
                            .orElse(null);
            if (module == null || names.length < 2 || !module.getPackages().contains(names[1])) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "ignored \"%s\" in Add-Opens of %s; list packages of the JDK as MODULE/PACKAGE, separated by spaces"
                                .formatted(entry, jar.path()));
                continue;
            }
            try {
                for (Module target : targets) open(module, names[1], target);
            } catch (ReflectiveOperationException e) {
                throw new PluginLoadException(
                        "%s needs %s to be opened; start the JVM with --add-opens=%<s=%s"
                                .formatted(
                                        jar.path(),
                                        entry,
                                        HOST.isNamed() ? HOST.getName() : "ALL-UNNAMED"),
                        e);
            }
            opened.add(entry);
        }
        return opened;
    }

    private static void open(Module module, String packageName, Module target)
            throws ReflectiveOperationException {
        if (module.isOpen(packageName, HOST)) {
            module.addOpens(packageName, target);
        } else {
            Class.forName("jdk.internal.module.Modules")
                    .getMethod("addOpens", Module.class, String.class, Module.class)
                    .invoke(null, module, packageName, target);
        }
    }
}
