package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.lang.module.FindException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A minimal Java runtime, linked with jlink.
 *
 * @param architecture the CPU architecture by its Go and OCI name
 */
record JavaRuntime(String architecture, String version) {
    /** Matches the version and the CPU architecture in the output of {@code jmod describe}. */
    private static final Pattern MODULE_DESCRIPTION =
            Pattern.compile("(?ms)^java\\.base@(\\S+).*^platform linux-(\\S+)");

    /**
     * The JDK modules that the server and the common libraries of plugins need. They are listed
     * here because jars without a module descriptor declare no dependencies.
     */
    private static final String BASE_MODULES =
            "java.se,jdk.charsets,jdk.crypto.ec,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,"
                    + "jdk.naming.dns,jdk.net,jdk.security.auth,jdk.security.jgss,jdk.unsupported,"
                    + "jdk.zipfs,jdk.management.agent,jdk.management.jfr";

    JavaRuntime {
        architecture = architecture.replace("aarch64", "arm64");
    }

    /**
     * Links a runtime for the jars and plugins in the parent directory of {@code runtime}.
     *
     * @param jmods the JMOD files of a JDK for any CPU architecture; if empty, the runtime is
     *     linked from the JDK that runs the packager
     * @param extraModules the JDK modules that the recipe adds
     */
    static JavaRuntime link(Path runtime, Optional<Path> jmods, List<String> extraModules)
            throws IOException {
        JavaRuntime target =
                jmods.isPresent()
                        ? describe(jmods.get())
                        : new JavaRuntime(
                                System.getProperty("os.arch"), Runtime.version().toString());
        Set<String> modules = requiredJdkModules(requireNonNull(runtime.getParent()));
        requireKnown(extraModules);
        modules.addAll(extraModules);
        ProcessBuilder jlink =
                new ProcessBuilder(
                        jdkTool("jlink"),
                        "-J-XX:TieredStopAtLevel=1",
                        "--add-modules=" + String.join(",", modules),
                        // The host's objcopy cannot strip the libraries of another architecture.
                        jmods.isPresent() ? "--strip-java-debug-attributes" : "--strip-debug",
                        "--no-man-pages",
                        "--no-header-files",
                        "--compress=zip-6",
                        "--output=" + runtime);
        jmods.ifPresent(directory -> jlink.command().add("--module-path=" + directory));
        ExternalTools.run(jlink);
        return target;
    }

    SbomComponent sbomComponent() {
        return SbomComponent.of("platform", "openjdk", version)
                .withLicense("GPL-2.0-only WITH Classpath-exception-2.0");
    }

    private static JavaRuntime describe(Path jmods) throws IOException {
        Path base = jmods.resolve("java.base.jmod");
        if (Files.isRegularFile(base)) {
            Matcher description =
                    MODULE_DESCRIPTION.matcher(
                            ExternalTools.run(jdkTool("jmod"), "describe", base.toString()));
            if (description.find()) {
                return new JavaRuntime(description.group(2), description.group(1));
            }
        }
        throw new PackagingException(
                jmods + " has no java.base.jmod for Linux; pass the jmods directory of a JDK 25");
    }

    private static String jdkTool(String name) {
        Path tool = Path.of(System.getProperty("java.home"), "bin", name);
        if (Files.isExecutable(tool)) return tool.toString();
        throw new PackagingException(tool + " not found; set JAVA_HOME to a full JDK 25");
    }

    private static Set<String> requiredJdkModules(Path home) throws IOException {
        Set<String> modules = new TreeSet<>(List.of(BASE_MODULES.split(",")));
        for (Path jar : FileTrees.findJars(home)) {
            if (jar.startsWith(home.resolve("maven"))) continue;
            findModules(jar).stream()
                    .flatMap(module -> module.descriptor().requires().stream())
                    .map(ModuleDescriptor.Requires::name)
                    .filter(name -> ModuleFinder.ofSystem().find(name).isPresent())
                    .forEach(modules::add);
        }
        return modules;
    }

    private static Set<ModuleReference> findModules(Path jar) {
        try {
            return ModuleFinder.of(jar).findAll();
        } catch (FindException e) {
            // A jar on a plugin's class path need not be valid as a module.
            return Set.of();
        }
    }

    /**
     * Checks the names of JDK modules against the JDK that runs the packager.
     *
     * @throws PackagingException if one is unknown
     */
    private static void requireKnown(List<String> modules) {
        List<String> known =
                ModuleFinder.ofSystem().findAll().stream()
                        .map(module -> module.descriptor().name())
                        .sorted()
                        .toList();
        for (String name : modules) {
            if (!known.contains(name)) {
                throw PackagingException.unknownName("JDK module", name, known);
            }
        }
    }

    /**
     * Makes {@code bin/start.sh} always use this runtime, because the AOT caches are valid only for
     * it.
     */
    static void pin(Path runtime) throws IOException {
        Files.writeString(
                runtime.resolve("pinned"),
                "The start scripts use this runtime and ignore JAVA_HOME.\n");
    }
}
