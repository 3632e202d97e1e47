package io.quorate.e2e.framework;

import org.junit.jupiter.api.Assumptions;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Where the programs under test and the programs they are compared with are.
 *
 * <p>A reference program is looked for in a system property, an environment variable and the places
 * where the scripts in {@code src/test/sh} put it. A missing one skips the test on a developer's
 * machine and fails it where {@code CI} is set, so that a comparison never silently stops.
 */
public final class Binaries {
    private static final Path CACHE = Path.of(System.getProperty("user.home"), ".cache", "quorate");

    private Binaries() {}

    /** The folder of the unpacked tarball: {@code bin/ lib/ licenses/ …}. */
    public static Path home() {
        Path home = Path.of(System.getProperty("quorate.home", ""));
        if (!Files.isDirectory(home)) {
            throw new IllegalStateException(
                    "no unpacked tarball in \""
                            + home
                            + "\"; build it with `mvn -pl distribution/packaging/tarball -am"
                            + " verify` or name it by -Dquorate.home=DIR");
        }
        return home;
    }

    /** Our server; {@code -Dquorate.etcd=FILE} puts another in its place, to try the tests. */
    public static Path quorate() {
        String override = System.getProperty("quorate.etcd", "");
        return override.isEmpty() ? home().resolve("bin").resolve("etcd") : Path.of(override);
    }

    /** Our client; {@code -Dquorate.etcdctl=FILE} puts another in its place, to try the tests. */
    public static Path quorateEtcdctl() {
        String override = System.getProperty("quorate.etcdctl", "");
        return override.isEmpty() ? home().resolve("bin").resolve("etcdctl") : Path.of(override);
    }

    /** The server we must equal: etcd 3.7. */
    public static Path etcd37() {
        return reference("etcd 3.7", "real.etcd", "ETCD37", cached("etcd"));
    }

    /** The client of etcd 3.7. */
    public static Path etcdctl37() {
        return reference("etcdctl 3.7", "real.etcdctl", "ETCDCTL37", cached("etcdctl"));
    }

    /** The offline tool of etcd 3.7. */
    public static Path etcdutl37() {
        return reference("etcdutl 3.7", "real.etcdutl", "ETCDUTL37", cached("etcdutl"));
    }

    /** Our offline tool. */
    public static Path quorateEtcdutl() {
        return home().resolve("bin").resolve("etcdutl");
    }

    /** The server of the oldest line whose clients we must serve: etcd 3.4. */
    public static Path etcd34() {
        return reference("etcd 3.4", "real.etcd34", "ETCD34", Path.of("/usr/bin/etcd"));
    }

    /** The client of etcd 3.4, as Debian packs it. */
    public static Path etcdctl34() {
        return reference("etcdctl 3.4", "real.etcdctl34", "ETCDCTL34", Path.of("/usr/bin/etcdctl"));
    }

    /** The browser that the console is tried in. */
    public static Path chromium() {
        return reference(
                "Chromium", "chromium", "CHROMIUM", Path.of("/usr/bin/chromium"), "chromium.sh");
    }

    /** What drives that browser. */
    public static Path chromedriver() {
        return reference(
                "chromedriver",
                "chromedriver",
                "CHROMEDRIVER",
                Path.of("/usr/bin/chromedriver"),
                "chromium.sh");
    }

    /** The HTTP/2 conformance suite. */
    public static Path h2spec() {
        return reference(
                "h2spec",
                "h2spec",
                "H2SPEC",
                CACHE.resolve("h2spec-2.2.1").resolve("h2spec"),
                "h2spec.sh");
    }

    /** Prometheus' own judge of pages of metrics. */
    public static Path promtool() {
        return reference(
                "promtool",
                "promtool",
                "PROMTOOL",
                CACHE.resolve("prometheus").resolve("promtool"),
                "promtool.sh");
    }

    /**
     * What a kube-apiserver does with its store, as a program. It takes minutes to build, so that
     * its test is skipped without it, also where {@code CI} is set.
     */
    public static Path kubernetesStorage() {
        String override = System.getenv("KUBERNETES_STORAGE");
        Path defaultPath = CACHE.resolve("kubernetes-0.37.4").resolve("storage");
        Path program = override == null ? defaultPath : Path.of(override);
        Assumptions.assumeTrue(
                Files.isExecutable(program),
                "no " + program + "; src/test/sh/kubernetes-storage.sh builds it");
        return program;
    }

    private static Path cached(String name) {
        return CACHE.resolve("etcd-3.7.3").resolve(name);
    }

    private static Path reference(
            String description, String property, String variable, Path defaultPath) {
        return reference(description, property, variable, defaultPath, "real-etcd.sh");
    }

    private static Path reference(
            String description, String property, String variable, Path defaultPath, String script) {
        Optional<Path> found =
                List.of(
                                Optional.ofNullable(System.getProperty(property)),
                                Optional.ofNullable(System.getenv(variable)),
                                Optional.of(defaultPath.toString()))
                        .stream()
                        .flatMap(Optional::stream)
                        .filter(name -> !name.isBlank())
                        .findFirst()
                        .map(Path::of)
                        .filter(Files::isExecutable);
        if (found.isEmpty()) {
            String message =
                    ("no %s: neither -D%s=FILE nor $%s nor %s names a program;"
                                    + " distribution/testing/e2e/src/test/sh/%s fetches it")
                            .formatted(description, property, variable, defaultPath, script);
            if (System.getenv("CI") != null) throw new IllegalStateException(message);
            Assumptions.abort(message);
        }
        return found.orElseThrow();
    }

    /** A folder for what tests write: on a real disk, below the build directory. */
    static Path scratchDirectory() {
        return new File("target/members").getAbsoluteFile().toPath();
    }
}
