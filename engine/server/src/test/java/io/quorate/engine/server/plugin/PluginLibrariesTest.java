package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.engine.server.plugin.PluginRegistry.PluginInfo;
import io.quorate.spi.audit.AuditProvider;
import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.storage.StorageProvider.Part;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.module.ModuleReader;
import java.lang.module.ResolvedModule;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;

/**
 * Loads generated jars that have the traits of real libraries. Each plugin runs a few statements,
 * and returns their result as its description.
 */
class PluginLibrariesTest {
    private static final String AUDIT = AuditProvider.class.getName();
    private static final String PROVIDES =
            "requires io.quorate.spi.extension; provides " + AUDIT + " with acme.Provider;";

    @TempDir Path plugins;
    @TempDir Path build;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pluginsUseTheirOwnVersionsOfLibraryThatServerHas(boolean modular) throws IOException {
        for (String name : List.of("one", "two")) {
            new Jar(name, "library")
                    .source("module tools.jackson.core { exports tools.jackson.core; }")
                    .source(
                            "package tools.jackson.core; public class Version { public static String own = \"%s\"; }"
                                    .formatted(name))
                    .write();
            Jar plugin = provider(name, "return tools.jackson.core.Version.own;");
            (modular ? plugin.module("requires tools.jackson.core;") : plugin.declared()).write();
        }
        for (String name : List.of("one", "two")) {
            PluginInfo plugin = load(name);
            assertEquals(name, plugin.description());
            assertEquals(modular ? "module-layer" : "class-path", plugin.loader());
            assertEquals("1.2", plugin.version());
        }
    }

    @Test
    void splitPackagesMissingExportsAndInvalidModuleNamesAreHarmless() throws IOException {
        new Jar("acme", "core")
                .source("module lib {}")
                .source("package lib; class Core { static String value = \"split\"; }")
                .write();
        new Jar("acme", "native-2")
                .source(
                        "package lib; public class Api { public static String value = Core.value; }")
                .source("class Unnamed {}")
                .write();
        provider("acme", "return lib.Api.value;").declared().write();
        assertEquals("split", load("acme").description());
    }

    @Test
    void shadedJarWithDescriptorOfLibraryIsClassPath() throws IOException {
        provider("acme", "return 1;")
                .declared()
                .source("module lib { requires io.quorate.spi.extension; }")
                .write();
        assertEquals("class-path", load("acme").loader());
    }

    @Test
    void providesClausesApplyOnClassPath() throws IOException {
        new Jar("acme", "plain").source("package lib; class Plain {}").write();
        provider("acme", "return ServiceLoader.load(Runnable.class).stream().count();")
                .source(
                        "package acme; public class Task implements Runnable { public void run() {} }")
                .module("provides java.lang.Runnable with acme.Task;")
                .write();
        assertEquals("class-path", load("acme").loader());
        assertEquals("1", load("acme").description());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void constructorCallsAndNewThreadsHaveContextOfPlugin(boolean modular) throws IOException {
        Jar plugin =
                provider(
                                "acme",
                                """
                                var seen = new ArrayList<>(List.of(constructedIn, context()));
                                Thread.ofPlatform().start(() -> seen.add(context())).join();
                                Thread.ofVirtual().start(() -> seen.add(context())).join();
                                return Collections.frequency(seen, getClass().getClassLoader()) + " "
                                        + new String(getClass().getResourceAsStream("text").readAllBytes());
                                """)
                        .file("acme/text", "resource");
        (modular ? plugin.module("") : plugin.declared()).write();
        assertEquals("4 resource", load("acme").description());
    }

    @Test
    void builtInPluginsAreCalledDirectly() {
        var file = PluginRegistry.load(Optional.empty()).findStoragePlugin("file", Part.LOG);
        assertFalse(Proxy.isProxyClass(file.provider().getClass()));
    }

    @Test
    void eachPluginFindsItsOwnJdbcDriverAfterBrokenOne() throws IOException {
        for (String name : List.of("one", "two")) {
            new Jar(name, "driver")
                    .source(
                            """
                            package db;
                            import java.sql.*;
                            import java.util.Properties;
                            public class Db_%s implements Driver {
                                static { try { DriverManager.registerDriver(new Db_%<s()); } catch (SQLException e) { throw new Error(e); } }
                                public boolean acceptsURL(String url) { return true; }
                                public Connection connect(String url, Properties info) { return null; }
                                public DriverPropertyInfo[] getPropertyInfo(String url, Properties info) { return null; }
                                public int getMajorVersion() { return 1; }
                                public int getMinorVersion() { return 0; }
                                public boolean jdbcCompliant() { return false; }
                                public java.util.logging.Logger getParentLogger() { return null; }
                            }
                            """
                                    .formatted(name))
                    .file("META-INF/services/java.sql.Driver", "db.Missing\ndb.Db_" + name)
                    .write();
            provider(
                            name,
                            "return java.sql.DriverManager.getDriver(\"jdbc:db\").getClass().getName();")
                    .declared()
                    .write();
        }
        assertEquals("db.Db_one", load("one").description());
        assertEquals("db.Db_two", load("two").description());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pluginSeesNoOtherClassResourceOrServiceOfServer(boolean modular) throws IOException {
        Jar plugin =
                provider(
                        "acme",
                        """
                        var storage = Class.forName("io.quorate.spi.storage.StorageProvider");
                        getClass().getModule().addUses(storage);
                        return ServiceLoader.load(storage).stream().count();
                        """);
        (modular ? plugin.module("requires static io.grpc;") : plugin.declared()).write();
        assertEquals("0", load("acme").description());

        Set<String> visible = visibleClasses();
        assertTrue(visible.contains(AUDIT));
        visible.removeIf(name ->
                name.matches(
                        "(io\\.quorate\\.spi\\.(?!loader)\\w+|io\\.quorate\\.transport\\.common(\\.framed)?|org\\.(slf4j|jspecify)[.a-z]*)\\.[^.]+"));
        assertEquals(
                Set.of(
                        "io.quorate.api.common.HostLookup",
                        "io.quorate.api.common.IpLiteral",
                        "io.quorate.api.common.InvalidValueException",
                        "io.quorate.api.common.MemberUrl",
                        "io.quorate.api.common.TextFiles"),
                visible);
    }

    @Test
    void onlyServicePluginsUseGrpcOfServer() throws IOException {
        for (String name : List.of("audit", "service")) {
            new Jar(name, "grpc").source("package io.grpc; public class Status {}").write();
            Jar plugin =
                    provider(name, "return io.grpc.Status.class.getModule().getName();").declared();
            if (name.equals("service")) {
                plugin.file("META-INF/services/io.quorate.spi.service.ServiceProvider", "");
            }
            plugin.write();
        }
        assertEquals("null", load("audit").description());
        assertEquals("io.grpc", load("service").description());
    }

    @Test
    void requiredModuleOfServerIsReportedAsMissing() throws IOException {
        provider("acme", "return 1;").module("requires tools.jackson.core;").write();
        assertLoadFails(
                "acme/plugin-1.2.jar requires the module tools.jackson.core", "add its jar");
    }

    @Test
    void missingLibraryErrorNamesJarClassAndRemedy() throws IOException {
        provider("acme", "return 1;")
                .source(
                        "package acme; public class Eager extends Provider { Object json = tools.jackson.core.Version.unknownVersion(); }")
                .file("META-INF/services/" + AUDIT, "acme.Eager")
                .write();
        assertLoadFails(
                "acme/plugin-1.2.jar", "tools.jackson.core.Version", "add the jar with that class");
    }

    @Test
    void misspelledProviderErrorNamesJarAndClass() throws IOException {
        provider("acme", "return 1;").file("META-INF/services/" + AUDIT, "acme.Provder").write();
        assertLoadFails("acme/plugin-1.2.jar", "acme.Provder", "the declared class must exist");
    }

    @Test
    void conflictingModulesErrorNamesJarAndAlternative() throws IOException {
        new Jar("acme", "library")
                .source("module lib {}")
                .source("package acme; class Split {}")
                .write();
        provider("acme", "return 1;").module("").write();
        assertLoadFails("acme/plugin-1.2.jar", "acme", "lib", "META-INF/services");
    }

    @Test
    void twoVersionsOfPluginInOneDirectoryAreRejected() throws IOException {
        provider("acme", "return 1;").declared().write();
        Files.copy(plugins.resolve("acme/plugin-1.2.jar"), plugins.resolve("acme/plugin-2.jar"));
        assertLoadFails("plugin-1.2.jar", "plugin-2.jar", "keep only one");
    }

    /** Returns the classes of the module path that the plugin can load, or read as resources. */
    private Set<String> visibleClasses() throws IOException {
        ClassLoader loader =
                ContextProxy.targetClass(PluginRegistry.load(Optional.of(plugins)).audit("acme"))
                        .getClassLoader();
        Set<String> visible = new TreeSet<>();
        for (ResolvedModule module : ModuleLayer.boot().configuration().modules()) {
            if (module.name().matches("(java|jdk)\\..*")) continue;
            try (ModuleReader reader = module.reference().open()) {
                for (String file :
                        reader.list().filter(name -> name.matches("[\\w/]+\\.class")).toList()) {
                    String name = file.replace(".class", "").replace('/', '.');
                    try {
                        visible.add(loader.loadClass(name).getName());
                    } catch (ClassNotFoundException e) {
                        if (loader.getResource(file) != null) visible.add(name);
                    }
                }
            }
        }
        return visible;
    }

    private PluginInfo load(String name) {
        return PluginRegistry.load(Optional.of(plugins)).list().stream()
                .filter(plugin -> plugin.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private void assertLoadFails(String... fragments) {
        String message = assertThrows(ConfigException.class, () -> load("acme")).getMessage();
        for (String fragment : fragments) assertTrue(message.contains(fragment), message);
    }

    private Jar provider(String name, String statements) throws IOException {
        return new Jar(name, "plugin-1.2")
                .source(
                        """
                        package acme;
                        import io.quorate.spi.audit.*;
                        import java.util.*;
                        public class Provider implements AuditProvider {
                            final ClassLoader constructedIn = context();
                            static ClassLoader context() { return Thread.currentThread().getContextClassLoader(); }
                            public String name() { return "%s"; }
                            public int spiMajor() { return SPI_MAJOR; }
                            public AuditListener open(io.quorate.spi.plugin.Settings settings) { return null; }
                            public String description() {
                                try { return String.valueOf(run()); } catch (Exception e) { return e.toString(); }
                            }
                            Object run() throws Exception { %s }
                        }
                        """
                                .formatted(name, statements));
    }

    /** A jar that is compiled against the plugin's earlier jars and the server's modules. */
    private final class Jar {
        private final Path path;
        private final Path content = Files.createTempDirectory(build, "jar");
        private final List<String> sources = new ArrayList<>();

        Jar(String plugin, String name) throws IOException {
            this.path = Files.createDirectories(plugins.resolve(plugin)).resolve(name + ".jar");
        }

        Jar file(String name, String text) throws IOException {
            Files.createDirectories(content.resolve(name).getParent());
            Files.writeString(content.resolve(name), text);
            return this;
        }

        Jar source(String text) throws IOException {
            var type = Pattern.compile("class (\\w+)").matcher(text);
            String name = (type.find() ? type.group(1) : "module-info") + ".java";
            sources.add(Files.writeString(build.resolve(name), text).toString());
            return this;
        }

        Jar declared() throws IOException {
            return file("META-INF/services/" + AUDIT, "acme.Provider");
        }

        Jar module(String directives) throws IOException {
            return source("module acme { " + PROVIDES + directives + " }");
        }

        void write() throws IOException {
            List<String> libraries = new ArrayList<>();
            try (var jars = Files.list(path.getParent())) {
                jars.forEach(jar -> libraries.add(jar.toString()));
            }
            libraries.add(System.getProperty("jdk.module.path"));
            boolean isModule = sources.stream().anyMatch(file -> file.endsWith("module-info.java"));
            List<String> arguments = new ArrayList<>(sources);
            arguments.addAll(
                    List.of(
                            "-nowarn",
                            "-d",
                            content.toString(),
                            isModule ? "-p" : "-cp",
                            String.join(":", libraries)));
            ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
            assertEquals(0, javac.run(System.out, System.err, arguments.toArray(String[]::new)));
            TestPluginBuilder.copyModuleAsJar(content, path);
        }
    }
}
