package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/** Checks the module descriptors, licenses and scripts of the shipped installation. */
class ModulesIT {
    private static final String MODULE_PREFIX = "io.quorate.";
    private static final Set<String> MODULES_ALLOWED_TO_REQUIRE_HELIDON =
            Set.of(
                    "io.quorate.api.http.server",
                    "io.quorate.engine.server",
                    "io.quorate.engine.service");

    private static List<ModuleDescriptor> quorateModules() {
        return ModuleFinder.of(Binaries.home().resolve("lib")).findAll().stream()
                .map(ModuleReference::descriptor)
                .filter(module -> module.name().startsWith(MODULE_PREFIX))
                .toList();
    }

    @Test
    void everyQuorateJarIsAnExplicitModule() throws IOException {
        try (Stream<Path> jars = Files.list(Binaries.home().resolve("lib"))) {
            long count =
                    jars.filter(jar -> jar.getFileName().toString().startsWith("quorate-")).count();
            assertEquals(count, quorateModules().size());
        }
        for (ModuleDescriptor module : quorateModules()) {
            assertFalse(module.isAutomatic(), module.name());
        }
    }

    @Test
    void moduleDependenciesMatchArchitecture() throws IOException {
        Set<String> dependencies = new TreeSet<>();
        for (ModuleDescriptor module : quorateModules()) {
            for (ModuleDescriptor.Requires requires : module.requires()) {
                if (requires.name().startsWith(MODULE_PREFIX)) {
                    dependencies.add(
                            shortName(module.name()) + " -> " + shortName(requires.name()));
                }
            }
        }
        assertEquals(
                readResource("/module-dependencies.txt"),
                String.join("\n", dependencies) + "\n",
                "a module dependency was added or removed; if that is intended, explain it in the"
                        + " commit and update"
                        + " distribution/testing/e2e/src/test/resources/module-dependencies.txt and"
                        + " docs/internals/modules.md");
    }

    @Test
    void onlyHttpModulesRequireHelidon() {
        for (ModuleDescriptor module : quorateModules()) {
            boolean requiresHelidon =
                    module.requires().stream()
                            .anyMatch(requires -> requires.name().startsWith("io.helidon"));
            assertTrue(
                    !requiresHelidon || MODULES_ALLOWED_TO_REQUIRE_HELIDON.contains(module.name()),
                    module.name());
        }
    }

    /**
     * A module's name begins with its layer, such as {@code io.quorate.api}. The shaded Xodus
     * module is exempt, because it keeps the library's package names.
     */
    @Test
    void exportedPackagesBelongToTheModulesLayer() {
        for (ModuleDescriptor module : quorateModules()) {
            if (module.name().equals("io.quorate.xodus")) continue;
            String layer = MODULE_PREFIX + shortName(module.name()).split("\\.")[0] + ".";
            for (ModuleDescriptor.Exports exports : module.exports()) {
                // That transport shares the HTTP/1.1 parser that api/net has relocated.
                if (exports.source().startsWith("quorate.shaded.org.apache.hc.core5.")
                        && exports.targets().equals(Set.of("io.quorate.transport.rafthttp"))) {
                    continue;
                }
                assertTrue(
                        (exports.source() + ".").startsWith(layer),
                        module.name() + " exports " + exports.source());
            }
        }
    }

    /**
     * The modules in subdirectories of {@code lib} are loaded in child layers. The compiler honors
     * a qualified export to such a module, but the JVM ignores it.
     */
    @Test
    void noQualifiedExportTargetsAChildLayer() throws IOException {
        ModuleFinder childLayers;
        try (Stream<Path> files = Files.list(Binaries.home().resolve("lib"))) {
            childLayers = ModuleFinder.of(files.filter(Files::isDirectory).toArray(Path[]::new));
        }
        assertFalse(childLayers.findAll().isEmpty());
        for (ModuleDescriptor module : quorateModules()) {
            for (ModuleDescriptor.Exports exports : module.exports()) {
                for (String target : exports.targets()) {
                    assertTrue(
                            childLayers.find(target).isEmpty(),
                            exports.source() + " is not accessible to " + target + " at run time");
                }
            }
        }
    }

    @Test
    void noPackageIsSplitAcrossJars() throws Exception {
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "--validate-modules",
                                "-p",
                                Binaries.home().resolve("lib").toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        assertEquals("", output);
    }

    @Test
    void annotationJarsOfLibrariesAreNotShipped() {
        for (String jar : ReleaseArtifacts.sh(Binaries.home(), "ls -R lib").lines().toList()) {
            assertFalse(jar.matches("(jsr305|listenablefuture|.*annotations)-.*"), jar);
        }
    }

    /** The JVM would verify a signed jar at every start. */
    @Test
    void noJarOnTheModulePathIsSigned() throws IOException {
        try (var jars = Files.newDirectoryStream(Binaries.home().resolve("lib"), "*.jar")) {
            for (Path jar : jars) {
                try (ZipFile zip = new ZipFile(jar.toFile())) {
                    assertTrue(
                            zip.stream().noneMatch(entry -> entry.getName().endsWith(".SF")),
                            jar.toString());
                }
            }
        }
    }

    @Test
    void everyJarHasALicense(@TempDir Path home) throws IOException {
        String jars =
                ReleaseArtifacts.sh(
                        home,
                        "tar -xzf \"$1\" --strip-components=1; find . -name '*.jar'",
                        ReleaseArtifacts.findBySuffix(ReleaseArtifacts.VERSION + ".tar.gz"));
        String licenseList = Files.readString(home.resolve("licenses/README.md"));
        for (String jar : jars.lines().toList()) {
            assertTrue(licenseList.contains("- " + Path.of(jar).getFileName() + ": "), jar);
        }
        assertFalse(
                licenseList.contains(": part of "), "a jar declares no license:\n" + licenseList);
        ReleaseArtifacts.assertLicensesAreComplete(home);
    }

    @Test
    @Tag("PK-04")
    void versionOutputHasEtcdFormat() throws Exception {
        Process etcd =
                new ProcessBuilder(Binaries.home().resolve("bin/etcd").toString(), "--version")
                        .start();
        List<String> lines =
                new String(etcd.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .toList();
        assertEquals(0, etcd.waitFor());
        assertEquals(5, lines.size(), lines.toString());
        assertTrue(lines.get(0).startsWith("etcd Version: 3.7."), lines.get(0));
        assertTrue(lines.get(1).startsWith("Git SHA: "), lines.get(1));
        assertTrue(lines.get(2).startsWith("Go Version: "), lines.get(2));
        String system = OS.MAC.isCurrentOs() ? "darwin" : "linux";
        assertTrue(lines.get(3).startsWith("Go OS/Arch: " + system + "/"), lines.get(3));
        assertEquals("Quorate Release: " + ReleaseArtifacts.VERSION, lines.get(4));
    }

    @Test
    void installationIsRelocatable() throws Exception {
        Path directory = Files.createTempDirectory("a path with spaces ");
        try {
            assertCommandSucceeds(
                    directory,
                    "cp",
                    "-r",
                    Binaries.home().toString(),
                    directory.resolve("moved").toString());
            assertCommandSucceeds(directory, "rm", "-f", "moved/lib/etcd.aot.stamp");
            ProcessBuilder etcd =
                    new ProcessBuilder(directory.resolve("moved/bin/etcd").toString(), "plugins")
                            .directory(Path.of("/").toFile())
                            .redirectError(ProcessBuilder.Redirect.DISCARD);
            etcd.environment().put("QUORATE_AOT", "off");
            Process process = etcd.start();
            String output =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), output);
            assertTrue(output.startsWith("file ") && output.contains("\nmemory "), output);
        } finally {
            assertCommandSucceeds(Path.of("/"), "rm", "-rf", directory.toString());
        }
    }

    /**
     * Recording an AOT cache takes about ten CPU seconds, so locating the same JDK in another way
     * must not invalidate the cache.
     */
    @Test
    @Tag("ci")
    void aotCacheIsReusedHoweverJavaIsLocated() throws Exception {
        List<String> etcdctl = List.of(Binaries.home().resolve("bin/etcdctl").toString());
        Path cache = Binaries.home().resolve("lib/etcdctl.aot");
        String javaHome = System.getProperty("java.home");
        String path = javaHome + "/bin:" + System.getenv("PATH");
        Map<String, String> viaJavaHome = Map.of("JAVA_HOME", javaHome, "QUORATE_AOT", "record");
        Map<String, String> viaPath =
                Map.of("JAVA_HOME", "", "PATH", path, "QUORATE_AOT", "record");
        assertEquals(0, Exec.run(etcdctl, viaJavaHome, "").exitCode());
        FileTime initialModifiedTime = Files.getLastModifiedTime(cache);
        for (Map<String, String> environment : List.of(viaPath, viaJavaHome, viaPath)) {
            assertEquals(0, Exec.run(etcdctl, environment, "").exitCode());
            assertEquals(initialModifiedTime, Files.getLastModifiedTime(cache));
        }
    }

    @Test
    void readmeListsInstalledPlugins() throws Exception {
        String etcd = Binaries.home().resolve("bin/etcd").toString();
        Exec.Result plugins = Exec.run(List.of(etcd, "plugins"), Map.of(), "");
        assertEquals(0, plugins.exitCode(), plugins::stderr);
        String expectedOutput = plugins.stdout().replaceAll("(?m)    /.*/lib/", "    …/lib/");
        Path readme =
                Path.of(
                        System.getProperty("quorate.base", ""),
                        "docs/getting-started/quickstart.md");
        String text = Files.readString(readme);
        assertTrue(text.contains("$ etcd plugins\n" + expectedOutput + "```"), expectedOutput);
    }

    private static void assertCommandSucceeds(Path directory, String... command) throws Exception {
        int exitCode =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .inheritIO()
                        .start()
                        .waitFor();
        assertEquals(0, exitCode, String.join(" ", command));
    }

    private static String shortName(String module) {
        return module.substring(MODULE_PREFIX.length());
    }

    private static String readResource(String name) throws IOException {
        try (InputStream in = ModulesIT.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
