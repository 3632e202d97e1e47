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
    private static final String STORAGE_SPI = "io.quorate.spi.storage";
    private static final String TRANSPORT_SPI = "io.quorate.spi.transport";
    private static final String DISCOVERY_SPI = "io.quorate.spi.discovery";

    private final String spiPackage;
    private final String providerInterface;
    private final Map<String, String> bodiesBySignature = new LinkedHashMap<>();
    private boolean declaresProvides = true;

    private TestPluginBuilder(String spiPackage, String providerInterface) {
        this.spiPackage = spiPackage;
        this.providerInterface = providerInterface;
        bodiesBySignature.put("public Provider()", "");
        bodiesBySignature.put("public String name()", "return \"acme\";");
        bodiesBySignature.put("public String description()", "return \"a test\";");
        bodiesBySignature.put("public int spiMajor()", "return SPI_MAJOR;");
        bodiesBySignature.put("public int spiMinor()", "return SPI_MINOR;");
    }

    public static TestPluginBuilder storage() {
        return new TestPluginBuilder(STORAGE_SPI, "StorageProvider")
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

    /** Returns a storage decorator that can be created, but implements nothing. */
    public static TestPluginBuilder storageDecorator() {
        return new TestPluginBuilder(STORAGE_SPI, "StorageDecoratorProvider")
                .withMethod(
                        "public StorageDecorator create(io.quorate.spi.plugin.Settings settings)",
                        """
                        return new StorageDecorator() {
                            public RaftLogDecorator decorateLog(RaftLog log, StorageDecoratorEnv env) { return null; }
                            public StateStoreDecorator decorateState(StateStore state, StorageDecoratorEnv env) { return null; }
                        };
                        """);
    }

    public static TestPluginBuilder transport() {
        return new TestPluginBuilder(TRANSPORT_SPI, "TransportProvider")
                .withMethod(
                        "public Transport open(TransportEnv env, TransportHandler handler)",
                        "throw new AssertionError();");
    }

    /** Returns a discovery plugin that finds only the calling member. */
    public static TestPluginBuilder discovery() {
        return new TestPluginBuilder(DISCOVERY_SPI, "DiscoveryProvider")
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

    /** Returns an admission plugin that rejects every write. */
    public static TestPluginBuilder admission() {
        return new TestPluginBuilder("io.quorate.spi.admission", "AdmissionProvider")
                .withMethod(
                        "public AdmissionController open(io.quorate.spi.plugin.Settings settings)",
                        "return request -> Verdict.reject(\"frozen\");");
    }

    /** Adds a method, or replaces its body. */
    public TestPluginBuilder withMethod(String signature, String body) {
        bodiesBySignature.put(signature, body);
        return this;
    }

    public TestPluginBuilder named(String name) {
        return withMethod("public String name()", "return \"" + name + "\";");
    }

    /** Omits the {@code provides} clause from the module descriptor. */
    public TestPluginBuilder withoutProvides() {
        declaresProvides = false;
        return this;
    }

    /** Builds the plugin as version 2.5 and installs it in the named subdirectory. */
    public void install(Path pluginsDir, String name) throws IOException {
        Path buildDir = Files.createTempDirectory("vendor-plugin-");
        Path moduleInfoFile = buildDir.resolve("module-info.java");
        Path providerFile = buildDir.resolve("Provider.java");
        Files.writeString(
                moduleInfoFile,
                "module com.%s { requires %s; %s }"
                        .formatted(
                                name,
                                spiModule(),
                                declaresProvides
                                        ? "provides %s.%s with com.%s.Provider;"
                                                .formatted(spiPackage, providerInterface, name)
                                        : ""));
        Files.writeString(providerFile, providerSource(name));
        Path classesDir = buildDir.resolve("classes");
        compile(classesDir, moduleInfoFile, providerFile);
        Files.createDirectories(pluginsDir.resolve(name));
        createJar(classesDir, pluginsDir.resolve(name).resolve(name + ".jar"));
        deleteRecursively(buildDir);
    }

    /** Discovery plugins use the former module of their SPI, which must keep working. */
    private String spiModule() {
        boolean hasOwnModule = spiPackage.equals(STORAGE_SPI) || spiPackage.equals(TRANSPORT_SPI);
        return hasOwnModule ? spiPackage : "io.quorate.spi.extension";
    }

    private String providerSource(String name) {
        StringBuilder source = new StringBuilder("package com.").append(name).append(";\n");
        source.append("import ").append(spiPackage).append(".*;\n");
        source.append("public final class Provider implements ")
                .append(providerInterface)
                .append(" {\n");
        bodiesBySignature.forEach((signature, body) ->
                source.append(signature).append(" { ").append(body).append(" }\n"));
        return source.append("}\n").toString();
    }

    private static void compile(Path classesDir, Path... sources) {
        List<String> arguments =
                Stream.concat(
                                Stream.of(
                                        "-p",
                                        System.getProperty("jdk.module.path"),
                                        "--module-version",
                                        "2.5",
                                        "-d",
                                        classesDir.toString()),
                                Stream.of(sources).map(Path::toString))
                        .toList();
        int exitCode =
                ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(System.out, System.err, arguments.toArray(String[]::new));
        assertEquals(0, exitCode);
    }

    /** Copies a module, which may be a jar or a class directory, to a jar. */
    public static void copyModuleAsJar(Path module, Path jar) throws IOException {
        if (Files.isDirectory(module)) {
            createJar(module, jar);
        } else {
            Files.copy(module, jar);
        }
    }

    private static void createJar(Path classesDir, Path jar) throws IOException {
        try (OutputStream out = Files.newOutputStream(jar);
                JarOutputStream jarOut = new JarOutputStream(out);
                Stream<Path> files = Files.walk(classesDir)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                jarOut.putNextEntry(new JarEntry(classesDir.relativize(file).toString()));
                Files.copy(file, jarOut);
            }
        }
    }

    private static void deleteRecursively(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        }
    }
}
