package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberScope;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class PluginRegistryTest {
    @TempDir Path directory;

    @Test
    void findsPluginsOnModulePath() {
        PluginRegistry plugins = PluginRegistry.load(Optional.empty());
        List<String> names =
                plugins.storagePlugins().stream().map(PluginRegistry.StoragePlugin::name).toList();
        assertEquals(List.of("file", "memory", "xodus"), names);
        assertEquals("memory", plugins.findStoragePlugin("memory", Part.STATE).name());
    }

    @Test
    void pluginsOfAllKindsAreListed() throws IOException {
        TestPluginBuilder.transport().install(directory, "acme");
        List<String> listedPlugins =
                PluginRegistry.load(Optional.of(directory)).list().stream()
                        .map(plugin -> plugin.kind() + " " + plugin.name())
                        .toList();
        assertEquals(
                List.of(
                        "storage (log, state) file",
                        "storage (log, state) memory",
                        "storage (log, state) xodus",
                        "transport acme",
                        "transport http2",
                        "transport rafthttp",
                        "transport tcp",
                        "discovery auto",
                        "discovery dns",
                        "discovery static",
                        "discovery token",
                        "discovery url",
                        "backup file",
                        "witness file"),
                listedPlugins);
    }

    @Test
    @Tag("T32")
    void unknownNameErrorListsInstalledPluginsAndSuggestion() {
        PluginRegistry plugins = PluginRegistry.load(Optional.of(directory.resolve("missing")));
        assertEquals(
                "unknown state store plugin \"mmeory\"; did you mean \"memory\"? Found: file,"
                        + " memory, xodus",
                lookupError(plugins, "mmeory", Part.STATE));
        assertEquals(
                "unknown raft log plugin \"rocks\". Found: file, memory, xodus",
                lookupError(plugins, "rocks", Part.LOG));
    }

    /**
     * Returns the error message without the plugin locations, which depend on how the build was
     * run.
     */
    private static String lookupError(PluginRegistry plugins, String name, Part part) {
        return assertThrows(ConfigException.class, () -> plugins.findStoragePlugin(name, part))
                .getMessage()
                .replaceAll(" \\([^)]*\\)", "");
    }

    @Test
    void missingPluginOfQuorateNamesItsArtifact() {
        PluginRegistry plugins = PluginRegistry.load(Optional.empty());
        var error = assertThrows(ConfigException.class, () -> plugins.transport("hazelcast"));
        assertTrue(
                error.getMessage().endsWith("io.quorate:quorate-transports-hazelcast"),
                error::toString);
    }

    @Test
    void providerIsFoundOnlyInAContextLoaderBelowTheServers() throws IOException {
        TestPluginBuilder.transport().install(directory, "acme");
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(
                services.resolve("io.quorate.spi.transport.TransportProvider"),
                "com.acme.Provider");
        URL[] urls = {
            directory.toUri().toURL(), directory.resolve("acme/acme.jar").toUri().toURL()
        };
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        try (var child = new URLClassLoader(urls, PluginRegistry.class.getClassLoader());
                var unrelated = new URLClassLoader(urls, null)) {
            for (ClassLoader loader : List.of(child, unrelated)) {
                thread.setContextClassLoader(loader);
                PluginRegistry plugins = PluginRegistry.load(Optional.empty());
                assertEquals(loader == child, plugins.findTransport("acme").isPresent());
                assertTrue(plugins.findTransport("tcp").isPresent());

                // The start of an embedded member replaces the context class loader.
                try (var scope = new MemberScope(1, PluginRegistry.class.getClassLoader())) {
                    plugins = scope.start(() -> PluginRegistry.load(Optional.empty()));
                    assertEquals(loader == child, plugins.findTransport("acme").isPresent());
                }
            }
        } finally {
            thread.setContextClassLoader(original);
        }
    }

    @Test
    void pluginDirectoryIsLoadedInItsOwnLayer() throws IOException {
        TestPluginBuilder.storage().install(directory, "acme");
        PluginRegistry.StoragePlugin plugin =
                PluginRegistry.load(Optional.of(directory)).findStoragePlugin("acme", Part.LOG);
        assertEquals("2.5", plugin.version());
        assertTrue(plugin.location().endsWith("acme/acme.jar"), plugin.location());
        ModuleLayer layer = ContextProxy.targetClass(plugin.provider()).getModule().getLayer();
        assertTrue(layer != null && layer != PluginRegistryTest.class.getModule().getLayer());
    }

    @Test
    void requiredPluginMustBeInstalledInThatVersion() throws IOException {
        TestPluginBuilder.storage().install(directory, "acme");
        PluginRegistry plugins = PluginRegistry.load(Optional.of(directory));
        plugins.requireInstalled(List.of("memory", "acme", "acme:2.5"));
        for (String requiredPlugin : List.of("acme:2.6", "rocks", "rocks:1.0.0")) {
            String message =
                    assertThrows(
                                    ConfigException.class,
                                    () ->
                                            plugins.requireInstalled(
                                                    List.of("memory", requiredPlugin)))
                            .getMessage();
            assertTrue(message.contains("the plugin " + requiredPlugin + ","), message);
            assertTrue(message.contains("etcd plugins install"), message);
        }
    }

    @Test
    void duplicateNameErrorListsBothLocations() throws IOException {
        TestPluginBuilder.storage().install(directory, "one");
        TestPluginBuilder.storage().install(directory, "two");
        assertLoadFails("two storage plugins are named \"acme\": ", "one/one.jar", "two/two.jar");
    }

    @Test
    void pluginCannotShadowBuiltInPlugin() throws IOException {
        TestPluginBuilder.storage().named("memory").install(directory, "acme");
        assertLoadFails("two storage plugins are named \"memory\": ");
    }

    @Test
    void incompatibleSpiMajorVersionIsRejected() throws IOException {
        TestPluginBuilder.storage()
                .withMethod("public int spiMajor()", "return 7;")
                .install(directory, "acme");
        assertLoadFails(
                "storage plugin \"acme\" (",
                "acme/acme.jar) was built for version 7."
                        + StorageProvider.SPI_MINOR
                        + " of the storage SPI; this server has",
                "Install a compatible version of the plugin");
    }

    @Test
    void newerSpiMinorVersionIsRejected() throws IOException {
        int newerMinor = StorageProvider.SPI_MINOR + 1;
        TestPluginBuilder.storage()
                .withMethod("public int spiMinor()", "return " + newerMinor + ";")
                .install(directory, "acme");
        assertLoadFails(
                "was built for version " + StorageProvider.SPI_MAJOR + "." + newerMinor,
                "Install a newer server, or an older version of the plugin");
    }

    @Test
    @Tag("T32")
    void constructorFailureIsReportedWithCause() throws IOException {
        TestPluginBuilder.storage()
                .withMethod(
                        "public Provider()",
                        "throw new IllegalStateException(\"missing native library\");")
                .install(directory, "acme");
        assertLoadFails(
                "cannot be instantiated",
                "missing native library",
                directory.resolve("acme").toString());
    }

    @Test
    void pluginWhoseNameThrowsIsRejected() throws IOException {
        TestPluginBuilder.storage()
                .withMethod(
                        "public String name()",
                        "throw new IllegalStateException(\"name lookup failed\");")
                .install(directory, "acme");
        assertLoadFails(
                "cannot be instantiated",
                "name lookup failed",
                directory.resolve("acme").toString());
    }

    @Test
    void invalidJarErrorNamesIt() throws IOException {
        Files.createDirectories(directory.resolve("broken"));
        Files.writeString(directory.resolve("broken/a.jar"), "not a jar");
        assertLoadFails(directory.resolve("broken/a.jar").toString(), "replace it");
    }

    @Test
    void directoryWithoutProviderIsRejected() throws IOException {
        TestPluginBuilder.storage().withoutProvides().install(directory, "acme");
        assertLoadFails(
                "no plugin found in " + directory.resolve("acme"),
                "none of its jars (acme.jar) declares a provider",
                "META-INF/services/",
                "io.quorate.spi.storage.StorageProvider, ");
    }

    @Test
    void bundledSpiIsReplacedByThatOfServer() throws IOException {
        TestPluginBuilder.storage().install(directory, "acme");
        URI spiLocation =
                StorageProvider.class
                        .getModule()
                        .getLayer()
                        .configuration()
                        .findModule("io.quorate.spi.storage")
                        .flatMap(module -> module.reference().location())
                        .orElseThrow();
        TestPluginBuilder.copyModuleAsJar(
                Path.of(spiLocation), directory.resolve("acme/spi-storage.jar"));
        PluginRegistry plugins = PluginRegistry.load(Optional.of(directory));
        assertEquals("acme", plugins.findStoragePlugin("acme", Part.LOG).name());
        assertEquals(List.of("spi-storage.jar"), plugins.shadowedJars());
    }

    @Test
    void misplacedJarsAreRejected() throws IOException {
        TestPluginBuilder.storage().install(directory.resolve("target"), "acme");
        assertLoadFails("there is no jar in " + directory.resolve("target"));
        Files.move(directory.resolve("target/acme/acme.jar"), directory.resolve("acme.jar"));
        assertLoadFails(directory.resolve("acme.jar") + " is not in a plugin subdirectory");
    }

    @Test
    void unrelatedFilesAreIgnored() throws IOException {
        Files.writeString(directory.resolve("README.md"), "Plugins go here.");
        Files.createDirectories(directory.resolve("empty"));
        Files.createDirectories(directory.resolve(".hidden/subdirectory"));
        assertEquals(3, PluginRegistry.load(Optional.of(directory)).storagePlugins().size());
    }

    private void assertLoadFails(String... fragments) {
        String message =
                assertThrows(
                                ConfigException.class,
                                () -> PluginRegistry.load(Optional.of(directory)))
                        .getMessage();
        for (String fragment : fragments) assertTrue(message.contains(fragment), message);
    }
}
