package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import com.sun.net.httpserver.SimpleFileServer;

import io.quorate.e2e.cli.StartupErrorIT;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/**
 * Tests {@code etcd plugins install}, {@code verify} and {@code remove} with plugins from this
 * build.
 */
class PluginsIT {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final Path HAZELCAST =
            BASE.resolve("transports/hazelcast/target/plugin/hazelcast");

    @RegisterExtension final Members members = Members.perTest();

    private static Exec.Result plugins(Path directory, String... args) {
        List<String> command = new ArrayList<>(List.of(Binaries.quorate().toString(), "plugins"));
        command.add("--plugins-dir=" + directory);
        command.addAll(List.of(args));
        return Exec.run(command, Map.of(), "");
    }

    private static void assertRejected(String expected, Exec.Result result) {
        assertEquals(1, result.exitCode(), result::toString);
        assertTrue(result.stderr().contains(expected), result::stderr);
    }

    /** Lists the plugins directory. After any failure it must contain a complete plugin or none. */
    private static List<String> installedEntries(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> !name.equals(".lock"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void clusterRunsOnInstalledTransportPlugin() throws IOException {
        Path directory = members.newDirectory("plugins");
        Exec.Result installed = plugins(directory, "install", HAZELCAST.toString());
        assertEquals(0, installed.exitCode(), installed::stderr);
        assertTrue(installed.stdout().startsWith("installed hazelcast "), installed::stdout);
        assertEquals(List.of("hazelcast"), installedEntries(directory));
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < 3; i++) addresses.add("127.0.0.1:" + Member.freePort());
        Cluster cluster = new Cluster(members, Binaries.quorate());
        for (int i = 0; i < 3; i++) {
            cluster.withMember(
                    "m" + i,
                    "--plugins-dir=" + directory,
                    "--plugins=hazelcast",
                    "--transport=hazelcast",
                    "--transport-setting=hazelcast.listen=" + addresses.get(i),
                    "--transport-setting=hazelcast.members=" + String.join(",", addresses));
        }
        cluster.start();
        cluster.put("by", "Hazelcast");
        cluster.leader().kill();
        cluster.put("again", "yes");
        cluster.awaitSameHash();
    }

    @Test
    void installIsAtomicAndVerifiable() throws Exception {
        Path directory = members.newDirectory("plugins");
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        String checksum = sha256(jar);
        assertRejected(
                "checksum mismatch", plugins(directory, "install", "--sha256=00", jar.toString()));
        Path text = Files.writeString(jar.resolveSibling("text.jar"), "no jar");
        assertRejected("text.jar", plugins(directory, "install", text.toString()));
        assertEquals(List.of(), installedEntries(directory));
        // Simulates the leftovers of a killed installation.
        Files.writeString(
                Files.createDirectories(directory.resolve(".coming/plugin")).resolve("half.jar"),
                "half");
        Exec.Result installed =
                plugins(directory, "install", "--sha256=" + checksum, jar.toString());
        assertEquals(0, installed.exitCode(), installed::stderr);
        assertEquals(List.of("acme"), installedEntries(directory));
        assertRejected("remove acme", plugins(directory, "install", jar.toString()));
        String json = plugins(directory, "-w", "json").stdout();
        assertTrue(json.contains("{\"name\":\"acme\",\"kind\":\"storage (state)\""), json);
        assertEquals("acme: OK\n", plugins(directory, "verify").stdout());
        Files.write(directory.resolve("acme/acme.jar"), new byte[1], StandardOpenOption.APPEND);
        assertRejected("acme.jar has changed", plugins(directory, "verify", "acme"));
        assertEquals("removed acme\n", plugins(directory, "remove", "acme").stdout());
        assertEquals(List.of(), installedEntries(directory));
    }

    @Test
    void modifiedSignedJarIsRejected() throws IOException {
        Path directory = members.newDirectory("plugins");
        Path built = members.newDirectory("built");
        String jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(built.resolve("acme"))
                        .toString();
        String store = built.resolve("keys.p12").toString();
        runJdkTool(
                "keytool -genkeypair -keyalg EC -alias acme -dname CN=Acme -storepass secret",
                "-keystore",
                store);
        runJdkTool("jarsigner -storepass secret", "-keystore", store, jar, "acme");
        Exec.Result installed = plugins(directory, "install", jar);
        assertTrue(installed.stdout().endsWith("signed by CN=Acme\n"), installed::toString);
        Path added = Files.writeString(built.resolve("added.txt"), "by somebody else");
        String builtPath = built.toString();
        StartupErrorIT.runJdkTool(
                "jar", "--update", "--file", jar, "-C", builtPath, added.getFileName().toString());
        assertRejected(
                "contains the unsigned entry added.txt",
                plugins(directory, "install", "--name=other", jar));
        assertEquals(List.of("acme"), installedEntries(directory));
    }

    /** Runs a JDK tool. The first argument is its name and options, separated by spaces. */
    private static void runJdkTool(String commandLine, String... extraArgs) {
        List<String> command = new ArrayList<>(List.of(commandLine.split(" ")));
        command.set(0, System.getProperty("java.home") + "/bin/" + command.getFirst());
        command.addAll(List.of(extraArgs));
        Exec.Result result = Exec.run(command, Map.of(), "");
        assertEquals(0, result.exitCode(), result::toString);
    }

    @Test
    void plainHttpUrlRequiresExplicitChecksum() throws Exception {
        Path directory = members.newDirectory("plugins");
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        byte[] content = Files.readAllBytes(jar);
        HttpServer web =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

        serve(web, "/acme.jar", content);
        serve(web, "/acme.jar.sha256", (sha256(jar) + "  acme.jar\n").getBytes());
        web.start();
        try {
            String url = "http://127.0.0.1:" + web.getAddress().getPort();
            assertRejected("pass --sha256", plugins(directory, "install", url + "/acme.jar"));
            assertRejected(
                    "checksum mismatch",
                    plugins(directory, "install", "--sha256=00", url + "/acme.jar"));
            assertEquals(List.of(), installedEntries(directory));
            Exec.Result installed =
                    plugins(directory, "install", "--sha256=" + sha256(jar), url + "/acme.jar");
            assertEquals(0, installed.exitCode(), installed::stderr);
            assertEquals(List.of("acme"), installedEntries(directory));
        } finally {
            web.stop(0);
        }
    }

    @Test
    void repositoriesAndRedirectsOverPlainHttpRequireExplicitChecksums() throws Exception {
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        Path helper = jarWithoutClasses();
        Path repository = members.newDirectory("repository");
        publish(repository, "acme", jar, "helper");
        publish(repository, "helper", helper, "");
        String file = "/com/acme/acme/1/acme-1.jar";
        Files.writeString(Path.of(repository + file + ".sha256"), sha256(jar));

        Path keys = members.newDirectory("keys").resolve("keys.p12");
        runJdkTool(
                "keytool -genkeypair -keyalg EC -alias web -dname CN=web -ext san=ip:127.0.0.1"
                        + " -storepass secret",
                "-keystore",
                keys.toString());
        var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        HttpServer plain =
                SimpleFileServer.createFileServer(
                        loopback, repository, SimpleFileServer.OutputLevel.NONE);
        HttpsServer secure = HttpsServer.create(loopback, 0);
        secure.setHttpsConfigurator(new HttpsConfigurator(serverContext(keys)));
        String http = "http://127.0.0.1:" + plain.getAddress().getPort();
        String https = "https://127.0.0.1:" + secure.getAddress().getPort();
        secure.createContext("/", SimpleFileServer.createFileHandler(repository));
        secure.createContext(
                "/moved",
                call -> {
                    String path = call.getRequestURI().getPath().substring("/moved".length());
                    call.getResponseHeaders().add("Location", http + path);
                    call.sendResponseHeaders(302, -1);
                    call.close();
                });
        plain.start();
        secure.start();
        try {
            String acme = "com.acme:acme:1";
            String mainChecksum = "--sha256=" + sha256(jar);
            String allChecksums = mainChecksum + "," + sha256(helper);
            Path cache = members.newDirectory("cache");
            assertRejected("pass --sha256", install(keys, cache, "--repository=" + http, acme));
            assertRejected(
                    "helper-1.jar has SHA-256",
                    install(keys, cache, "--repository=" + http, mainChecksum, acme));
            assertRejected("pass --sha256", install(keys, cache, "--repository=" + http, acme));
            assertRejected(
                    "requires --sha256",
                    install(keys, cache, "--repository=" + https + "/moved", acme));
            assertRejected(
                    "redirects to plain HTTP", install(keys, cache, https + "/moved" + file));
            for (Exec.Result installed :
                    List.of(
                            install(keys, cache, "--repository=" + http, allChecksums, acme),
                            install(keys, cache, "--repository=" + https, acme),
                            install(keys, cache, https + file),
                            install(keys, cache, mainChecksum, https + "/moved" + file))) {
                assertEquals(0, installed.exitCode(), installed::stderr);
            }
        } finally {
            plain.stop(0);
            secure.stop(0);
        }
    }

    /** Installs into a new directory, trusting the given key store. */
    private Exec.Result install(Path keys, Path cache, String... args) {
        List<String> command =
                new ArrayList<>(List.of(Binaries.quorate().toString(), "plugins", "install"));
        command.add("--plugins-dir=" + members.newDirectory("plugins"));
        command.addAll(List.of(args));
        String options =
                "-Dmaven.repo.local=%s -Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=secret"
                        .formatted(cache, keys);
        return Exec.run(command, Map.of("QUORATE_JAVA_OPTS", options), "");
    }

    private static SSLContext serverContext(Path keys) throws Exception {
        char[] password = "secret".toCharArray();
        KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
        managers.init(KeyStore.getInstance(keys.toFile(), password), password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        return context;
    }

    /** The artifact has a dependency that only its POM declares. */
    @Test
    void installResolvesTransitiveDependencies() throws Exception {
        Path directory = members.newDirectory("plugins");
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        Path repository = members.newDirectory("repository");
        publish(repository, "acme", jar, "helper");
        publish(repository, "helper", Binaries.home().resolve("LICENSE"), "");
        Path cache = members.newDirectory("cache");
        Map<String, String> local = Map.of("QUORATE_JAVA_OPTS", "-Dmaven.repo.local=" + cache);
        List<String> install =
                List.of(
                        Binaries.quorate().toString(),
                        "plugins",
                        "install",
                        "--plugins-dir=" + directory,
                        "--repository=" + repository.toUri(),
                        "com.acme:acme:1");
        Exec.Result broken = Exec.run(install, local, "");
        // The published file is not a jar, which the trial load detects.
        assertRejected("helper-1.jar", broken);
        assertFalse(Files.exists(directory.resolve("acme")));
        publish(repository, "helper", jarWithoutClasses(), "logging");
        // A library that the server already has.
        publish(repository, "logging", serverLibrary("slf4j-api"), "");
        Path emptyCache = members.newDirectory("cache");
        Exec.Result installed =
                Exec.run(
                        install,
                        Map.of("QUORATE_JAVA_OPTS", "-Dmaven.repo.local=" + emptyCache),
                        "");
        assertEquals(0, installed.exitCode(), installed::stderr);
        assertEquals(
                List.of("SHA256SUMS", "acme-1.jar", "helper-1.jar"),
                installedEntries(directory.resolve("acme")));
    }

    private static Path serverLibrary(String name) throws IOException {
        try (Stream<Path> files = Files.list(Binaries.home().resolve("lib"))) {
            return files.filter(file -> file.getFileName().toString().startsWith(name))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private Path jarWithoutClasses() throws IOException {
        Path directory = members.newDirectory("helper");
        Files.writeString(directory.resolve("help.txt"), "help");
        Path jar = members.newDirectory("built").resolve("helper.jar");
        StartupErrorIT.runJdkTool(
                "jar", "--create", "--file", jar.toString(), "-C", directory.toString(), ".");
        return jar;
    }

    private static void publish(Path repository, String name, Path jar, String dependencyName)
            throws Exception {
        Path directory = Files.createDirectories(repository.resolve("com/acme/" + name + "/1"));
        String dependency =
                dependencyName.isEmpty()
                        ? ""
                        : "<dependencies><dependency><groupId>com.acme</groupId><artifactId>"
                                + dependencyName
                                + "</artifactId><version>1</version></dependency></dependencies>";
        String pom =
                "<project><modelVersion>4.0.0</modelVersion><groupId>com.acme</groupId><artifactId>"
                        + name
                        + "</artifactId><version>1</version>"
                        + dependency
                        + "</project>";
        byte[] content = Files.readAllBytes(jar);
        for (var file : Map.of(".jar", content, ".pom", pom.getBytes()).entrySet()) {
            Path path = directory.resolve(name + "-1" + file.getKey());
            Files.write(path, file.getValue());
            byte[] checksum = MessageDigest.getInstance("SHA-1").digest(file.getValue());
            Files.writeString(
                    path.resolveSibling(path.getFileName() + ".sha1"),
                    HexFormat.of().formatHex(checksum));
        }
    }

    private static void serve(HttpServer web, String path, byte[] content) {
        web.createContext(
                path,
                call -> {
                    boolean matches = call.getRequestURI().getPath().equals(path);
                    call.sendResponseHeaders(matches ? 200 : 404, matches ? content.length : -1);
                    if (matches) call.getResponseBody().write(content);
                    call.close();
                });
    }

    private static String sha256(Path file) throws Exception {
        byte[] checksum = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
        return HexFormat.of().formatHex(checksum);
    }
}
