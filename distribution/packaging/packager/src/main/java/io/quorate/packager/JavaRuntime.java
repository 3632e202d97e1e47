package io.quorate.packager;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The small Java runtime of a distribution, linked from the JDK that runs this program. */
final class JavaRuntime {
    /** What the server and its libraries use; automatic modules do not say so themselves. */
    private static final String MODULES =
            "java.base,java.compiler,java.desktop,java.instrument,java.logging,java.management,"
                    + "java.naming,java.net.http,java.security.jgss,java.security.sasl,java.sql,"
                    + "java.xml,jdk.crypto.ec,jdk.httpserver,jdk.jfr,jdk.management,"
                    + "jdk.naming.dns,jdk.net,jdk.unsupported,jdk.zipfs,jdk.jcmd";

    private JavaRuntime() {}

    /** Makes the runtime for the jars and plugins of the folder that it will be in. */
    static SbomComponent link(Path runtime) throws IOException {
        Path jlink = Path.of(System.getProperty("java.home"), "bin", "jlink");
        if (!Files.isExecutable(jlink)) {
            throw new PackagingException(
                    "there is no " + jlink + "; set JAVA_HOME to a whole JDK 25");
        }
        ExternalTools.run(
                jlink.toString(),
                "-J-XX:TieredStopAtLevel=1",
                "--add-modules=" + String.join(",", modules(runtime.getParent())),
                "--strip-debug",
                "--no-man-pages",
                "--no-header-files",
                "--compress=zip-6",
                "--output=" + runtime);
        return SbomComponent.named("platform", "openjdk", Runtime.version().toString())
                .with("publisher", System.getProperty("java.vendor"))
                .withLicense("GPL-2.0-only WITH Classpath-exception-2.0");
    }

    private static Set<String> modules(Path home) throws IOException {
        Set<String> modules = new TreeSet<>(List.of(MODULES.split(",")));
        for (Path jar : FileTrees.jars(home)) {
            if (jar.startsWith(home.resolve("maven"))) continue;
            ModuleFinder.of(jar).findAll().stream()
                    .flatMap(module -> module.descriptor().requires().stream())
                    .map(ModuleDescriptor.Requires::name)
                    .filter(name -> ModuleFinder.ofSystem().find(name).isPresent())
                    .forEach(modules::add);
        }
        return modules;
    }

    /** Keeps {@code bin/start.sh} from taking another Java, which the caches would not fit. */
    static void pin(Path runtime) throws IOException {
        Files.writeString(
                runtime.resolve("pinned"),
                "The commands use this runtime, whatever JAVA_HOME says.\n");
    }

    /** The processor, as Go and images call it. */
    static String architecture() {
        return System.getProperty("os.arch").replace("aarch64", "arm64");
    }
}
