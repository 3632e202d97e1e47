package io.quorate.e2e.framework;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Locates the programs under test and the reference programs.
 *
 * <p>Reference programs are where {@code .ci/install-tools} puts them, unless a system property
 * names another file. A missing program fails the test, so that a comparison cannot silently stop
 * running.
 */
public final class Binaries {
    private static final Path CACHE_DIRECTORY = Path.of(System.getenv("HOME"), ".cache", "quorate");

    /** The plugin on which members run, from {@code -Dcrypto.plugin}. */
    public static final String CRYPTO_PLUGIN = System.getProperty("crypto.plugin", "jdk");

    private Binaries() {}

    /** Returns the flags that select a cryptography plugin of this build. */
    public static List<String> cryptoFlags(String plugin) {
        if (plugin.equals("jdk")) return List.of();
        Path directory =
                Path.of(
                        System.getProperty("quorate.base"),
                        "distribution/plugins",
                        plugin,
                        "target/plugin");
        return List.of("--crypto-plugin=" + plugin, "--plugins-dir=" + directory);
    }

    /** Returns the directory of the unpacked tarball. */
    public static Path home() {
        Path home = Path.of(System.getProperty("quorate.home", ""));
        if (!Files.isDirectory(home)) {
            throw new IllegalStateException(
                    "no unpacked tarball in \""
                            + home
                            + "\"; build it with `.build/mvn -pl distribution/packaging/tarball -am"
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

    /** Returns Quorate's etcdutl. */
    public static Path quorateEtcdutl() {
        return home().resolve("bin").resolve("etcdutl");
    }

    /** Returns the server of Quorate's previous release. */
    public static Path previousRelease() {
        return installed("upgrade.from", "quorate-previous/bin/etcd");
    }

    /**
     * Returns whether a program is one of the upstream servers that were installed for the tests.
     */
    static boolean isEtcd(Path program) {
        return program.startsWith(CACHE_DIRECTORY)
                && program.getParent().getFileName().toString().startsWith("etcd-");
    }

    /** Returns the reference server, etcd 3.7. */
    public static Path etcd37() {
        return installed("reference.etcd", "etcd-3.7.5/etcd");
    }

    /** Returns the etcdctl of etcd 3.7. */
    public static Path etcdctl37() {
        return installed("reference.etcdctl", "etcd-3.7.5/etcdctl");
    }

    /** Returns the etcdutl of etcd 3.7. */
    public static Path etcdutl37() {
        return installed("reference.etcdutl", "etcd-3.7.5/etcdutl");
    }

    /** Returns etcd 3.4, the oldest release whose clients are supported. */
    public static Path etcd34() {
        return installed("reference.etcd34", "etcd-3.4/etcd");
    }

    /** Returns the etcdctl of etcd 3.4, as packaged by Debian. */
    public static Path etcdctl34() {
        return installed("reference.etcdctl34", "etcd-3.4/etcdctl");
    }

    /** Returns the browser for the console tests. */
    public static Path chromium() {
        return installed("chromium", "system/chromium");
    }

    /** Returns the WebDriver server for that browser. */
    public static Path chromedriver() {
        return installed("chromedriver", "system/chromedriver");
    }

    /** Returns the HTTP/2 conformance suite. */
    public static Path h2spec() {
        return installed("h2spec", "h2spec-2.2.1/h2spec");
    }

    /** Returns the command-line gRPC client. */
    public static Path grpcurl() {
        return installed("grpcurl", "grpcurl-1.9.3/grpcurl");
    }

    /** Returns Prometheus's tool for validating metrics. */
    public static Path promtool() {
        return installed("promtool", "prometheus/promtool");
    }

    /** Returns the Prometheus server. */
    public static Path prometheus() {
        return installed("prometheus", "prometheus/prometheus");
    }

    /** Returns a program that exercises kube-apiserver's storage layer. */
    public static Path kubernetesStorage() {
        return installed("kubernetes.storage", "kubernetes-0.37.4/storage");
    }

    /** Returns the Java agent of the Prometheus JMX exporter. */
    public static Path jmxExporter() {
        return installed("jmx.exporter", "jmx-exporter-1.0.1/agent.jar");
    }

    /** Returns Helm. */
    public static Path helm() {
        return installed("helm", "helm-4.2.0/bin/helm");
    }

    /** Returns the API server on which the Helm chart is installed. */
    public static Path kubeApiServer() {
        return installed("kubernetes.apiserver", "kubernetes-1.34.3/bin/kube-apiserver");
    }

    /** Returns kubeadm, which generates the static pod of a local etcd. */
    public static Path kubeadm() {
        return installed("kubeadm", "kubernetes-1.34.3/bin/kubeadm");
    }

    /** Returns the controller manager for that API server. */
    public static Path kubeControllerManager() {
        return installed("kubernetes.controllers", "kubernetes-1.34.3/bin/kube-controller-manager");
    }

    /** Returns the Go clients of the differential fault test. */
    public static Path faultWorkload() {
        return installed("fault.workload", "workload-3.7.3/workload");
    }

    /** Returns the Go client of the rolling-restart test. */
    public static Path restartClient() {
        return installed("restart.client", "restart-3.7.3/restart");
    }

    /** Returns the Go client of {@code ClientEventsIT}. */
    public static Path echoClient() {
        return installed("echo.client", "echo-3.7.3/echo");
    }

    /** Returns a Python interpreter that has etcd3gw. */
    public static Path python() {
        return installed("python", "etcd3gw-2.8.0/bin/python");
    }

    /** Returns a directory that {@code .ci/install-tools nightly} adds to the cache. */
    public static Path nightlyTool(String name) {
        Path directory = CACHE_DIRECTORY.resolve(name);
        if (!Files.isDirectory(directory)) {
            throw new IllegalStateException(
                    directory + " not found; run .ci/install-tools nightly");
        }
        return directory;
    }

    /** Returns the root file system of a minimal Debian 13, as a base for the container image. */
    public static Path debianRoot() {
        return installed("debian.root", "debian-13");
    }

    /** Returns a directory with Debian's arm64 libraries, and QEMU as {@code qemu-aarch64}. */
    public static Path arm64Root() {
        return installed("arm64.root", "debian-13-arm64");
    }

    public static Path dnsmasq() {
        return installed("dnsmasq", "system/dnsmasq");
    }

    /** Returns Debian's nginx. */
    public static Path nginx() {
        return installed("nginx", "nginx/nginx");
    }

    private static Path installed(String property, String pathInCache) {
        String defaultPath = CACHE_DIRECTORY.resolve(pathInCache).toString();
        Path program = Path.of(System.getProperty(property, defaultPath));
        if (!Files.isExecutable(program)) {
            throw new IllegalStateException(
                    ("%s not found; run .ci/install-tools or set -D%s=FILE. A test that needs it"
                                    + " must be tagged \"ci\" or \"nightly\"")
                            .formatted(program, property));
        }
        return program;
    }

    /** Returns the directory for test data, on a real disk under the build directory. */
    static Path scratchDirectory() {
        return new File("target/members").getAbsoluteFile().toPath();
    }
}
