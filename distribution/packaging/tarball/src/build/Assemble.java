import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Turns the directory with the jars into the distribution: it adds the scripts and configuration
 * next to {@code lib}, and AOT caches recorded for this path. The distribution's own {@code
 * quorate-pack} then builds the tarball.
 *
 * <p>The next to last argument is {@code tarball}, or {@code directory} for the directory alone,
 * without AOT caches. The last one is {@code true} to record the caches.
 */
public final class Assemble {
    /** The programs with an AOT cache. */
    private static final List<String> CACHED_PROGRAMS = List.of("etcd", "etcdctl");

    public static void main(String[] args) throws Exception {
        Path staticFiles = Path.of(args[0]);
        Path home = Path.of(args[1]);
        Path license = Path.of(args[2]);
        String recipe = args[3];
        FileTime modificationTime = FileTime.from(Instant.parse(args[4]));
        copyTree(staticFiles, home);
        try (Stream<Path> scripts = Files.list(home.resolve("bin"))) {
            for (Path script : scripts.toList()) makeExecutable(script);
        }
        Files.copy(license, home.resolve("LICENSE"), StandardCopyOption.REPLACE_EXISTING);
        copyManual(license.resolveSibling("docs"), home.resolve("docs"));
        for (Path file : findFiles(home)) Files.setLastModifiedTime(file, modificationTime);
        if (!args[5].equals("tarball")) return;

        runPackager(home, recipe);
        if (Boolean.parseBoolean(args[6])) recordAotCaches(home);
    }

    private static void copyTree(Path from, Path to) throws IOException {
        try (Stream<Path> tree = Files.walk(from)) {
            for (Path file : tree.toList()) {
                Path target = to.resolve(from.relativize(file).toString());
                if (Files.isDirectory(file)) Files.createDirectories(target);
                else Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    /** Copies the pages that messages and alerts refer to, without their pictures. */
    private static void copyManual(Path from, Path to) throws IOException {
        for (String section : List.of("getting-started", "operations", "reference")) {
            Files.createDirectories(to.resolve(section));
            try (var pages = Files.newDirectoryStream(from.resolve(section), "*.md")) {
                for (Path page : pages) {
                    Path target = to.resolve(from.relativize(page).toString());
                    Files.copy(page, target, StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }

    private static void makeExecutable(Path file) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static List<Path> findFiles(Path home) throws IOException {
        try (Stream<Path> tree = Files.walk(home)) {
            return tree.filter(Files::isRegularFile).toList();
        }
    }

    private static void runPackager(Path home, String recipe) throws Exception {
        if (!Files.exists(home.resolve("sbom.cdx.json"))) {
            System.err.println(
                    "Skipping packaging: Maven does not generate the SBOM in offline mode.");
            return;
        }
        List<String> command =
                List.of(
                        home + "/bin/quorate-pack",
                        recipe,
                        "--formats=tarball",
                        "--into=" + home.getParent());
        runCommand(command, Map.of("JAVA_HOME", System.getProperty("java.home")));
    }

    /**
     * Records the AOT caches of the installation directory. A program whose recording fails runs
     * without a cache.
     */
    private static void recordAotCaches(Path home) throws Exception {
        Map<String, String> environment =
                Map.of("JAVA_HOME", System.getProperty("java.home"), "QUORATE_AOT", "record");
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String program : CACHED_PROGRAMS) {
                Files.deleteIfExists(home.resolve("lib/" + program + ".aot.stamp"));
                List<String> command = List.of(home.resolve("bin/" + program).toString());
                executor.execute(() -> {
                    try {
                        runCommand(command, environment);
                    } catch (IOException | InterruptedException e) {
                        System.err.println(e.getMessage());
                    }
                });
            }
        }
    }

    private static void runCommand(List<String> command, Map<String, String> environment)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().putAll(environment);
        int exitCode = builder.start().waitFor();
        if (exitCode != 0) {
            throw new IOException(String.join(" ", command) + " exited with code " + exitCode);
        }
    }
}
