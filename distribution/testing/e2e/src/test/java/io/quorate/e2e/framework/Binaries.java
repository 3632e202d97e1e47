package io.quorate.e2e.framework;

import org.junit.jupiter.api.Assumptions;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Locates the programs under test and the reference programs.
 *
 * <p>A reference program is looked up in a system property, an environment variable, and the
 * location where the scripts in {@code src/test/sh} install it. If it is missing, the test is
 * skipped, or fails if {@code CI} is set, so that a comparison cannot silently stop running.
 */
public final class Binaries {
    private static final Path CACHE_DIRECTORY =
            Path.of(System.getProperty("user.home"), ".cache", "quorate");

    private Binaries() {}

    /** Returns the directory of the unpacked tarball. */
    public static Path home() {
        Path home = Path.of(System.getProperty("quorate.home", ""));
        if (!Files.isDirectory(home)) {
            throw new IllegalStateException(
                    "no unpacked tarball in \""
                            + home
                            + "\"; build it with `mvn -pl distribution/packaging/tarball -am"
                            + " verify` or set -Dquorate.home=DIR");
        }
        return home;
    }

    /**
     * Returns Quorate's server. {@code -Dquorate.etcd=FILE} substitutes another one, to validate
     * the tests themselves.
     */
    public static Path quorate() {
        String override = System.getProperty("quorate.etcd", "");
        return override.isEmpty() ? home().resolve("bin").resolve("etcd") : Path.of(override);
    }

    /** Returns Quorate's etcdctl. {@code -Dquorate.etcdctl=FILE} substitutes another one. */
    public static Path quorateEtcdctl() {
        String override = System.getProperty("quorate.etcdctl", "");
        return override.isEmpty() ? home().resolve("bin").resolve("etcdctl") : Path.of(override);
    }

    /** Returns the reference server, etcd 3.7. */
    public static Path etcd37() {
        return findReferenceProgram(
                "etcd 3.7", "reference.etcd", "ETCD37", cachedEtcd37Binary("etcd"));
    }

    /** Returns the etcdctl of etcd 3.7. */
    public static Path etcdctl37() {
        return findReferenceProgram(
                "etcdctl 3.7", "reference.etcdctl", "ETCDCTL37", cachedEtcd37Binary("etcdctl"));
    }

    /** Returns the etcdutl of etcd 3.7. */
    public static Path etcdutl37() {
        return findReferenceProgram(
                "etcdutl 3.7", "reference.etcdutl", "ETCDUTL37", cachedEtcd37Binary("etcdutl"));
    }

    /** Returns Quorate's etcdutl. */
    public static Path quorateEtcdutl() {
        return home().resolve("bin").resolve("etcdutl");
    }

    /** Returns etcd 3.4, the oldest release whose clients are supported. */
    public static Path etcd34() {
        return findReferenceProgram(
                "etcd 3.4", "reference.etcd34", "ETCD34", Path.of("/usr/bin/etcd"));
    }

    /** Returns the etcdctl of etcd 3.4, as packaged by Debian. */
    public static Path etcdctl34() {
        return findReferenceProgram(
                "etcdctl 3.4", "reference.etcdctl34", "ETCDCTL34", Path.of("/usr/bin/etcdctl"));
    }

    /** Returns the browser for the console tests. */
    public static Path chromium() {
        return findReferenceProgram(
                "Chromium", "chromium", "CHROMIUM", Path.of("/usr/bin/chromium"), "chromium.sh");
    }

    /** Returns the WebDriver server for that browser. */
    public static Path chromedriver() {
        return findReferenceProgram(
                "chromedriver",
                "chromedriver",
                "CHROMEDRIVER",
                Path.of("/usr/bin/chromedriver"),
                "chromium.sh");
    }

    /** Returns the HTTP/2 conformance suite. */
    public static Path h2spec() {
        return findReferenceProgram(
                "h2spec",
                "h2spec",
                "H2SPEC",
                CACHE_DIRECTORY.resolve("h2spec-2.2.1").resolve("h2spec"),
                "h2spec.sh");
    }

    /** Returns the command-line gRPC client. */
    public static Path grpcurl() {
        return findReferenceProgram(
                "grpcurl",
                "grpcurl",
                "GRPCURL",
                CACHE_DIRECTORY.resolve("grpcurl-1.9.3").resolve("grpcurl"),
                "grpcurl.sh");
    }

    /** Returns Prometheus's tool for validating metrics. */
    public static Path promtool() {
        return findReferenceProgram(
                "promtool",
                "promtool",
                "PROMTOOL",
                CACHE_DIRECTORY.resolve("prometheus").resolve("promtool"),
                "prometheus.sh");
    }

    /** Returns the Prometheus server. */
    public static Path prometheus() {
        return findReferenceProgram(
                "Prometheus",
                "prometheus",
                "PROMETHEUS",
                CACHE_DIRECTORY.resolve("prometheus").resolve("prometheus"),
                "prometheus.sh");
    }

    /**
     * Returns a program that exercises kube-apiserver's storage layer. It takes minutes to build,
     * so its test is skipped if it is missing, even if {@code CI} is set.
     */
    public static Path kubernetesStorage() {
        String override = System.getenv("KUBERNETES_STORAGE");
        Path defaultPath = CACHE_DIRECTORY.resolve("kubernetes-0.37.4").resolve("storage");
        Path program = override == null ? defaultPath : Path.of(override);
        Assumptions.assumeTrue(
                Files.isExecutable(program),
                program + " not found; build it with src/test/sh/kubernetes-storage.sh");
        return program;
    }

    private static Path cachedEtcd37Binary(String name) {
        return CACHE_DIRECTORY.resolve("etcd-3.7.3").resolve(name);
    }

    private static Path findReferenceProgram(
            String description, String property, String environmentVariable, Path defaultPath) {
        return findReferenceProgram(
                description, property, environmentVariable, defaultPath, "real-etcd.sh");
    }

    private static Path findReferenceProgram(
            String description,
            String property,
            String environmentVariable,
            Path defaultPath,
            String installScript) {
        Optional<Path> executable =
                List.of(
                                Optional.ofNullable(System.getProperty(property)),
                                Optional.ofNullable(System.getenv(environmentVariable)),
                                Optional.of(defaultPath.toString()))
                        .stream()
                        .flatMap(Optional::stream)
                        .filter(name -> !name.isBlank())
                        .findFirst()
                        .map(Path::of)
                        .filter(Files::isExecutable);
        if (executable.isEmpty()) {
            String message =
                    ("%s not found: checked -D%s=FILE, $%s and %s; install it with"
                                    + " distribution/testing/e2e/src/test/sh/%s")
                            .formatted(
                                    description,
                                    property,
                                    environmentVariable,
                                    defaultPath,
                                    installScript);
            if (System.getenv("CI") != null) throw new IllegalStateException(message);
            Assumptions.abort(message);
        }
        return executable.orElseThrow();
    }

    /** Returns the directory for test data, on a real disk under the build directory. */
    static Path scratchDirectory() {
        return new File("target/members").getAbsoluteFile().toPath();
    }
}
