package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Compiles a third-party plugin into a jar in its own directory. The plugin is named {@code acme}
 * and is valid, except for what a test overrides.
 */
public final class TestPluginBuilder {
    private static final String STORAGE = "io.quorate.spi.storage";
    private static final String TRANSPORT = "io.quorate.spi.transport";
    private static final String DISCOVERY = "io.quorate.spi.discovery";

    private final String spi;
    private final String service;
    private final Map<String, String> bodies = new LinkedHashMap<>();
    private boolean provides = true;

    private TestPluginBuilder(String spi, String service) {
        this.spi = spi;
        this.service = service;
        bodies.put("public Provider()", "");
        bodies.put("public String name()", "return \"acme\";");
        bodies.put("public String description()", "return \"a test\";");
        bodies.put("public int spiMajor()", "return SPI_MAJOR;");
        bodies.put("public int spiMinor()", "return SPI_MINOR;");
    }

    public static TestPluginBuilder storage() {
        return new TestPluginBuilder(STORAGE, "StorageProvider")
                .withMethod(
                        "public java.util.Set<Part> parts()",
                        "return java.util.Set.of(Part.values());")
                .withMethod(
                        "public Capabilities capabilities()",
                        "return new Capabilities(1, 1, 1, true, true);")
                .withMethod("public RaftLog openLog(StorageEnv env)", "throw new AssertionError();")
                .withMethod(
                        "public StateStore openState(StorageEnv env)",
                        "throw new AssertionError();");
    }

    public static TestPluginBuilder transport() {
        return new TestPluginBuilder(TRANSPORT, "TransportProvider")
                .withMethod(
                        "public Transport open(TransportEnv env, TransportHandler handler)",
                        "throw new AssertionError();");
    }

    /** Returns a discovery plugin that finds only the calling member. */
    public static TestPluginBuilder discovery() {
        return new TestPluginBuilder(DISCOVERY, "DiscoveryProvider")
                .withMethod(
                        "public InitialCluster discover(DiscoveryEnv env)",
                        "return new InitialCluster(new"
                                + " java.util.TreeMap<>(java.util.Map.of(env.name(), env.peerUrls())),"
                                + " env.token());");
    }

    /** Returns an audit plugin that appends its records to a file. */
    public static TestPluginBuilder audit() {
        return new TestPluginBuilder("io.quorate.spi.audit", "AuditProvider")
                .withMethod(
                        "public AuditListener open(io.quorate.spi.plugin.Settings settings)",
                        """
                        java.nio.file.Path file = java.nio.file.Path.of(settings.getString("file", ""));
                        return new AuditListener() {
                            public void record(java.util.List<AuditRecord> records, long dropped) throws Exception {
                                for (AuditRecord record : records) {
                                    java.nio.file.Files.writeString(file, record.toJson() + "\\n",
                                        java.nio.file.StandardOpenOption.CREATE, java.nio.file.StandardOpenOption.APPEND);
                                }
                            }
                            public void close() {}
                        };
                        """);
    }

    /** Adds a method, or replaces its body. */
    public TestPluginBuilder withMethod(String method, String body) {
        bodies.put(method, body);
        return this;
    }

    public TestPluginBuilder named(String name) {
        return withMethod("public String name()", "return \"" + name + "\";");
    }

    /** Omits the {@code provides} clause from the module descriptor. */
    public TestPluginBuilder withoutProvides() {
        provides = false;
        return this;
    }

    /** Builds the plugin as version 2.5 and installs it in the named subdirectory. */
    public void install(Path plugins, String name) throws IOException {
        Path build = Files.createTempDirectory("vendor-plugin-");
        Path module = build.resolve("module-info.java");
        Path type = build.resolve("Provider.java");
        Files.writeString(
                module,
                "module com.%s { requires %s; %s }"
                        .formatted(
                                name,
                                spi,
                                provides
                                        ? "provides %s.%s with com.%s.Provider;"
                                                .formatted(spi, service, name)
                                        : ""));
        Files.writeString(type, source(name));
        Path classes = build.resolve("classes");
        compile(classes, module, type);
        Files.createDirectories(plugins.resolve(name));
        createJar(classes, plugins.resolve(name).resolve(name + ".jar"));
        delete(build);
    }

    private String source(String name) {
        StringBuilder source = new StringBuilder("package com.").append(name).append(";\n");
        source.append("import ").append(spi).append(".*;\n");
        source.append("public final class Provider implements ").append(service).append(" {\n");
        bodies.forEach(
                (method, body) -> source.append(method).append(" { ").append(body).append(" }\n"));
        return source.append("}\n").toString();
    }

    private static void compile(Path classes, Path... sources) {
        List<String> arguments =
                Stream.concat(
                                Stream.of(
                                        "-p",
                                        System.getProperty("jdk.module.path"),
                                        "--module-version",
                                        "2.5",
                                        "-d",
                                        classes.toString()),
                                Stream.of(sources).map(Path::toString))
                        .toList();
        int result =
                ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(System.out, System.err, arguments.toArray(String[]::new));
        assertEquals(0, result);
    }

    /** Copies a module, which may be a jar or a class directory, to a jar. */
    public static void copy(Path module, Path jar) throws IOException {
        if (Files.isDirectory(module)) {
            createJar(module, jar);
        } else {
            Files.copy(module, jar);
        }
    }

    private static void createJar(Path classes, Path jar) throws IOException {
        try (OutputStream out = Files.newOutputStream(jar);
                JarOutputStream entries = new JarOutputStream(out);
                Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                entries.putNextEntry(new JarEntry(classes.relativize(file).toString()));
                Files.copy(file, entries);
            }
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        }
    }
}
