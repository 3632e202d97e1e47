package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Links a minimal Java runtime with jlink from the JDK that runs the packager. */
final class JavaRuntime {
    /**
     * The JDK modules that the server and its libraries need. They are listed here because
     * automatic modules declare no dependencies.
     */
    private static final String BASE_MODULES =
            "java.base,java.compiler,java.desktop,java.instrument,java.logging,java.management,"
                    + "java.naming,java.net.http,java.security.jgss,java.security.sasl,java.sql,"
                    + "java.xml,jdk.crypto.ec,jdk.httpserver,jdk.jfr,jdk.management,"
                    + "jdk.naming.dns,jdk.net,jdk.unsupported,jdk.zipfs,jdk.jcmd";

    private JavaRuntime() {}

    /** Links a runtime for the jars and plugins in the parent directory of {@code runtime}. */
    static SbomComponent link(Path runtime) throws IOException {
        Path jlink = Path.of(System.getProperty("java.home"), "bin", "jlink");
        if (!Files.isExecutable(jlink)) {
            throw new PackagingException(jlink + " not found; set JAVA_HOME to a full JDK 25");
        }
        ExternalTools.run(
                jlink.toString(),
                "-J-XX:TieredStopAtLevel=1",
                "--add-modules="
                        + String.join(",", requiredJdkModules(requireNonNull(runtime.getParent()))),
                "--strip-debug",
                "--no-man-pages",
                "--no-header-files",
                "--compress=zip-6",
                "--output=" + runtime);
        return SbomComponent.of("platform", "openjdk", Runtime.version().toString())
                .withField("publisher", System.getProperty("java.vendor"))
                .withLicense("GPL-2.0-only WITH Classpath-exception-2.0");
    }

    private static Set<String> requiredJdkModules(Path home) throws IOException {
        Set<String> modules = new TreeSet<>(List.of(BASE_MODULES.split(",")));
        for (Path jar : FileTrees.findJars(home)) {
            if (jar.startsWith(home.resolve("maven"))) continue;
            ModuleFinder.of(jar).findAll().stream()
                    .flatMap(module -> module.descriptor().requires().stream())
                    .map(ModuleDescriptor.Requires::name)
                    .filter(name -> ModuleFinder.ofSystem().find(name).isPresent())
                    .forEach(modules::add);
        }
        return modules;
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

    /** Returns the CPU architecture by its Go and OCI name. */
    static String architecture() {
        return System.getProperty("os.arch").replace("aarch64", "arm64");
    }
}
