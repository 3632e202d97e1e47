package io.quorate.e2e.packaging;

import io.quorate.e2e.cli.StartupErrorIT;
import io.quorate.e2e.framework.Binaries;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds plugins without a module descriptor that run given statements when they are opened, and
 * again when they are called. The statements can use the variable {@code metrics}.
 */
enum ProbePlugin {
    ADMISSION(
            "admission.AdmissionProvider",
            """
            public AdmissionController open(Settings settings) {
                start(settings);
                return request -> { run(); return Verdict.accept(); };
            }
            """),
    /** Reports success as a rejected URL. */
    BACKUP(
            "backup.BackupStoreProvider",
            """
            public BackupStore open(java.net.URI url, Settings settings) {
                start(settings);
                throw new IllegalArgumentException("the probe has run");
            }
            """),
    SERVICE(
            "service.ServiceProvider",
            """
            public ServiceSet open(Settings settings) {
                start(settings);
                return new ServiceSet(List.of(), List.of(Resource.class), List.of());
            }
            @jakarta.ws.rs.Path("run")
            public static class Resource {
                @jakarta.ws.rs.GET
                public jakarta.ws.rs.core.Response get() throws Exception {
                    run();
                    return jakarta.ws.rs.core.Response.ok("done").build();
                }
            }
            """);

    private static final String SOURCE =
            """
            package probe;
            import io.quorate.spi.admission.*;
            import io.quorate.spi.backup.*;
            import io.quorate.spi.plugin.*;
            import io.quorate.spi.service.*;
            import java.util.*;
            public class Probe implements %s {
                static volatile PluginMetrics metrics;
                public String name() { return "%s"; }
                public String description() { return "a test"; }
                public int spiMajor() { return SPI_MAJOR; }
                static void start(Settings settings) {
                    metrics = settings.metrics();
                    try { run(); } catch (Exception e) { throw new IllegalStateException(e); }
                }
                static void run() throws Exception {
                    Thread.currentThread().getContextClassLoader().loadClass("probe.Probe");
                    %s
                    metrics.counter("runs_total", "Runs.").increment();
                }
                %s
            }
            """;

    private final String service;
    private final String methods;

    ProbePlugin(String service, String methods) {
        this.service = "io.quorate.spi." + service;
        this.methods = methods;
    }

    /** Adds the plugin's jar to a directory with its libraries, and returns it. */
    Path build(Path directory, String name, String statements) throws IOException {
        Path classes = directory.resolve("classes");
        Files.writeString(
                Files.createDirectories(classes.resolve("META-INF/services")).resolve(service),
                "probe.Probe");
        Path source =
                Files.writeString(
                        directory.resolve("Probe.java"),
                        SOURCE.formatted(service, name, statements, methods));
        List<String> classPath = new ArrayList<>();
        for (Path jars : List.of(directory, Binaries.home().resolve("lib"))) {
            try (Stream<Path> files = Files.list(jars)) {
                files.map(Path::toString)
                        .filter(file -> file.endsWith(".jar"))
                        .forEach(classPath::add);
            }
        }
        StartupErrorIT.runJdkTool(
                "javac",
                "-cp",
                String.join(":", classPath),
                "-d",
                classes.toString(),
                source.toString());
        Path jar = directory.resolve(name + "-1.jar");
        StartupErrorIT.runJdkTool("jar", "-cf", jar.toString(), "-C", classes.toString(), ".");
        return jar;
    }
}
