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
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
@Tag("ci")
class PluginsIT {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final Path HAZELCAST =
            BASE.resolve("transports/hazelcast/target/plugin/hazelcast");

    @RegisterExtension final Members members = Members.perTest();

    private static Exec.Result runPluginsCommand(Path directory, String... args) {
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
        Exec.Result installResult = runPluginsCommand(directory, "install", HAZELCAST.toString());
        assertEquals(0, installResult.exitCode(), installResult::stderr);
        assertTrue(
                installResult.stdout().startsWith("installed hazelcast "), installResult::stdout);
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
        Member killedMember = cluster.awaitLeader();
        killedMember.kill();
        cluster.put("again", "yes");
        cluster.awaitSameHash();

        // A rolling change: the quorum consists of one member with each transport.
        killedMember.removeFlags("--transport").addFlags("--transport=http2").start();
        cluster.anyMemberExcept(killedMember).stop();
        cluster.put("mixed", "yes");
        cluster.awaitSameHash();
    }

    @Test
    void everyUserCanReadAPluginWhateverTheUmaskAndTheModeOfItsSource() throws Exception {
        Path work = members.newDirectory("work");
        Path jar = StartupErrorIT.buildPluginWithMissingNativeLibrary(work.resolve("acme"));
        String script =
                """
                umask 077
                chmod 600 "$2"
                "$1" plugins --plugins-dir=new/plugins install "$2" >&2
                stat -c %a new new/plugins new/plugins/acme new/plugins/acme/*
                """;
        assertEquals(
                "755\n755\n755\n644\n644\n",
                ReleaseArtifacts.sh(work, script, Binaries.quorate(), jar));
    }

    @Test
    void installIsAtomicAndVerifiable() throws Exception {
        Path directory = members.newDirectory("plugins");
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        String checksum = sha256(jar);
        assertRejected(
                "checksum mismatch",
                runPluginsCommand(directory, "install", "--sha256=00", jar.toString()));
        Path textFile = Files.writeString(jar.resolveSibling("text.jar"), "no jar");
        assertRejected("text.jar", runPluginsCommand(directory, "install", textFile.toString()));
        assertEquals(List.of(), installedEntries(directory));
        // Simulates the leftovers of a killed installation.
        Files.writeString(
                Files.createDirectories(directory.resolve(".coming/plugin")).resolve("half.jar"),
                "half");
        Exec.Result installResult =
                runPluginsCommand(directory, "install", "--sha256=" + checksum, jar.toString());
        assertEquals(0, installResult.exitCode(), installResult::stderr);
        assertEquals(List.of("acme"), installedEntries(directory));
        assertRejected("remove acme", runPluginsCommand(directory, "install", jar.toString()));
        String json = runPluginsCommand(directory, "-w", "json").stdout();
        assertTrue(json.contains("{\"name\":\"acme\",\"kind\":\"storage (state)\""), json);
        assertEquals("acme: OK\n", runPluginsCommand(directory, "verify").stdout());
        Files.write(directory.resolve("acme/acme.jar"), new byte[1], StandardOpenOption.APPEND);
        assertRejected("acme.jar has changed", runPluginsCommand(directory, "verify", "acme"));
        assertEquals("removed acme\n", runPluginsCommand(directory, "remove", "acme").stdout());
        assertEquals(List.of(), installedEntries(directory));
    }

    @Test
    void modifiedSignedJarIsRejected() throws IOException {
        Path directory = members.newDirectory("plugins");
        Path buildDirectory = members.newDirectory("built");
        String jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(buildDirectory.resolve("acme"))
                        .toString();
        String keyStore = buildDirectory.resolve("keys.p12").toString();
        runJdkTool(
                "keytool -genkeypair -keyalg EC -alias acme -dname CN=Acme -storepass secret",
                "-keystore",
                keyStore);
        runJdkTool("jarsigner -storepass secret", "-keystore", keyStore, jar, "acme");
        Exec.Result installResult = runPluginsCommand(directory, "install", jar);
        // Anyone can make a key with this name, so the output must not vouch for it.
        assertTrue(installResult.stdout().matches("installed acme .*\n"), installResult::toString);
        // An unsigned library with the same file name.
        Path libraries = Files.createDirectory(buildDirectory.resolve("acme/lib"));
        Files.copy(jarWithoutClasses(), libraries.resolve("acme.jar"));
        Path other = members.newDirectory("plugins");
        Exec.Result partlySigned =
                runPluginsCommand(other, "install", libraries.getParent().toString());
        assertTrue(partlySigned.stdout().matches("installed acme .*\n"), partlySigned::toString);
        assertEquals(
                List.of("SHA256SUMS", "acme.jar", "acme_2.jar"),
                installedEntries(other.resolve("acme")));
        Path unsignedFile =
                Files.writeString(buildDirectory.resolve("added.txt"), "added after signing");
        String buildDirectoryPath = buildDirectory.toString();
        StartupErrorIT.runJdkTool(
                "jar",
                "--update",
                "--file",
                jar,
                "-C",
                buildDirectoryPath,
                unsignedFile.getFileName().toString());
        assertRejected(
                "contains the unsigned entry added.txt",
                runPluginsCommand(directory, "install", "--name=other", jar));
        assertEquals(List.of("acme"), installedEntries(directory));
    }

    /** Runs a JDK tool. The first argument is its name and options, separated by spaces. */
    private static void runJdkTool(String commandLine, String... extraArgs) {
        List<String> command = new ArrayList<>(List.of(commandLine.split(" ")));
        command.set(0, System.getProperty("java.home") + "/bin/" + command.getFirst());
        command.addAll(List.of(extraArgs));
        Exec.run(command, Map.of(), "").output();
    }

    @Test
    void plainHttpUrlRequiresExplicitChecksum() throws Exception {
        Path directory = members.newDirectory("plugins");
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        byte[] content = Files.readAllBytes(jar);
        HttpServer httpServer =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

        serveFile(httpServer, "/acme.jar", content);
        serveFile(httpServer, "/acme.jar.sha256", (sha256(jar) + "  acme.jar\n").getBytes());
        httpServer.start();
        try {
            String url = "http://127.0.0.1:" + httpServer.getAddress().getPort();
            assertRejected(
                    "pass --sha256", runPluginsCommand(directory, "install", url + "/acme.jar"));
            assertRejected(
                    "checksum mismatch",
                    runPluginsCommand(directory, "install", "--sha256=00", url + "/acme.jar"));
            assertEquals(List.of(), installedEntries(directory));
            Exec.Result installResult =
                    runPluginsCommand(
                            directory, "install", "--sha256=" + sha256(jar), url + "/acme.jar");
            assertEquals(0, installResult.exitCode(), installResult::stderr);
            assertEquals(List.of("acme"), installedEntries(directory));
        } finally {
            httpServer.stop(0);
        }
    }

    @Test
    void repositoriesAndRedirectsOverPlainHttpRequireExplicitChecksums() throws Exception {
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        Path helperJar = jarWithoutClasses();
        Path repository = members.newDirectory("repository");
        publish(repository, "acme", jar, "helper");
        publish(repository, "helper", helperJar, "");
        String file = "/com/acme/acme/1/acme-1.jar";
        Files.writeString(Path.of(repository + file + ".sha256"), sha256(jar));

        Path keyStore = members.newDirectory("keys").resolve("keys.p12");
        runJdkTool(
                "keytool -genkeypair -keyalg EC -alias web -dname CN=web -ext san=ip:127.0.0.1"
                        + " -storepass secret",
                "-keystore",
                keyStore.toString());
        var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        HttpServer httpServer =
                SimpleFileServer.createFileServer(
                        loopback, repository, SimpleFileServer.OutputLevel.NONE);
        HttpsServer httpsServer = HttpsServer.create(loopback, 0);
        httpsServer.setHttpsConfigurator(new HttpsConfigurator(serverContext(keyStore)));
        String httpUrl = "http://127.0.0.1:" + httpServer.getAddress().getPort();
        String httpsUrl = "https://127.0.0.1:" + httpsServer.getAddress().getPort();
        httpsServer.createContext("/", SimpleFileServer.createFileHandler(repository));
        httpsServer.createContext(
                "/moved",
                exchange -> {
                    String path = exchange.getRequestURI().getPath().substring("/moved".length());
                    exchange.getResponseHeaders().add("Location", httpUrl + path);
                    exchange.sendResponseHeaders(302, -1);
                    exchange.close();
                });
        httpServer.start();
        httpsServer.start();
        try {
            String coordinates = "com.acme:acme:1";
            String mainChecksum = "--sha256=" + sha256(jar);
            String allChecksums = mainChecksum + "," + sha256(helperJar);
            Path cache = members.newDirectory("cache");
            assertRejected(
                    "pass --sha256",
                    install(keyStore, cache, "--repository=" + httpUrl, coordinates));
            assertRejected(
                    "helper-1.jar has SHA-256",
                    install(keyStore, cache, "--repository=" + httpUrl, mainChecksum, coordinates));
            assertRejected(
                    "pass --sha256",
                    install(keyStore, cache, "--repository=" + httpUrl, coordinates));
            assertRejected(
                    "requires --sha256",
                    install(keyStore, cache, "--repository=" + httpsUrl + "/moved", coordinates));
            assertRejected(
                    "redirects to plain HTTP",
                    install(keyStore, cache, httpsUrl + "/moved" + file));
            for (Exec.Result installResult :
                    List.of(
                            install(
                                    keyStore,
                                    cache,
                                    "--repository=" + httpUrl,
                                    allChecksums,
                                    coordinates),
                            install(keyStore, cache, "--repository=" + httpsUrl, coordinates),
                            install(keyStore, cache, httpsUrl + file),
                            install(keyStore, cache, mainChecksum, httpsUrl + "/moved" + file))) {
                assertEquals(0, installResult.exitCode(), installResult::stderr);
            }
        } finally {
            httpServer.stop(0);
            httpsServer.stop(0);
        }
    }

    /** Installs into a new directory, trusting the given key store. */
    private Exec.Result install(Path keyStore, Path cache, String... args) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(Binaries.quorate().toString(), "plugins", "install"));
        command.add("--plugins-dir=" + members.newDirectory("plugins"));
        command.addAll(List.of(args));
        String options =
                "%s -Dmaven.repo.local=%s -Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=secret"
                        .formatted(
                                mirrorCentral(members.newDirectory("empty"), ""), cache, keyStore);
        return Exec.run(command, Map.of("QUORATE_JAVA_OPTS", options), "");
    }

    /** Returns a JVM option for Maven settings that replace Maven Central with a directory. */
    private String mirrorCentral(Path mirror, String otherSettings) throws IOException {
        Path home = members.newDirectory("home");
        Files.writeString(
                Files.createDirectory(home.resolve(".m2")).resolve("settings.xml"),
                """
                <settings>
                  <mirrors><mirror><id>mirror</id><mirrorOf>central</mirrorOf><url>%s</url></mirror></mirrors>
                  %s
                </settings>
                """
                        .formatted(mirror.toUri(), otherSettings));
        return "-Duser.home=" + home;
    }

    @ParameterizedTest
    @ValueSource(strings = {"central", "settings", "flag"})
    void mavenCentralIsSearchedLast(String first) throws Exception {
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        members.newDirectory("built").resolve("acme"));
        Path central = members.newDirectory("central");
        Path settings = members.newDirectory("settings");
        Path flag = members.newDirectory("flag");
        // The dependency shows which repository has supplied the plugin.
        publish(central, "acme", jar, "central");
        if (!first.equals("central")) publish(settings, "acme", jar, "settings");
        if (first.equals("flag")) publish(flag, "acme", jar, "flag");
        publish(central, first, jarWithoutClasses(), "");
        String profile =
                """
                <profiles><profile><id>own</id><repositories>
                  <repository><id>own</id><url>%s</url></repository>
                </repositories></profile></profiles>
                <activeProfiles><activeProfile>own</activeProfile></activeProfiles>
                """
                        .formatted(settings.toUri());
        Path directory = members.newDirectory("plugins");
        List<String> command =
                new ArrayList<>(List.of(Binaries.quorate().toString(), "plugins", "install"));
        if (first.equals("flag")) command.add("--repository=" + flag.toUri());
        command.addAll(List.of("--plugins-dir=" + directory, "com.acme:acme:1"));

        Exec.Result result =
                Exec.run(command, Map.of("QUORATE_JAVA_OPTS", mirrorCentral(central, profile)), "");

        assertEquals(0, result.exitCode(), result::stderr);
        assertEquals(
                List.of("SHA256SUMS", "acme-1.jar", first + "-1.jar"),
                installedEntries(directory.resolve("acme")));
    }

    private static SSLContext serverContext(Path keyStore) throws Exception {
        char[] password = "secret".toCharArray();
        KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
        managers.init(KeyStore.getInstance(keyStore.toFile(), password), password);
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
        Map<String, String> environment =
                Map.of("QUORATE_JAVA_OPTS", "-Dmaven.repo.local=" + cache);
        List<String> installCommand =
                List.of(
                        Binaries.quorate().toString(),
                        "plugins",
                        "install",
                        "--plugins-dir=" + directory,
                        "--repository=" + repository.toUri(),
                        "com.acme:acme:1");
        Exec.Result failedInstall = Exec.run(installCommand, environment, "");
        // The published file is not a jar, which the trial load detects.
        assertRejected("helper-1.jar", failedInstall);
        assertFalse(Files.exists(directory.resolve("acme")));
        publish(repository, "helper", jarWithoutClasses(), "logging");
        // A library that the server already has.
        publish(repository, "logging", serverLibrary("slf4j-api"), "");
        Path emptyCache = members.newDirectory("cache");
        Exec.Result installResult =
                Exec.run(
                        installCommand,
                        Map.of("QUORATE_JAVA_OPTS", "-Dmaven.repo.local=" + emptyCache),
                        "");
        assertEquals(0, installResult.exitCode(), installResult::stderr);
        assertEquals(
                List.of("SHA256SUMS", "acme-1.jar", "helper-1.jar", "logging-1.jar"),
                installedEntries(directory.resolve("acme")));
        assertTrue(
                installResult.stdout().contains("shared APIs in logging-1.jar"),
                installResult::stdout);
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

    private static void serveFile(HttpServer httpServer, String path, byte[] content) {
        httpServer.createContext(
                path,
                exchange -> {
                    boolean matches = exchange.getRequestURI().getPath().equals(path);
                    exchange.sendResponseHeaders(
                            matches ? 200 : 404, matches ? content.length : -1);
                    if (matches) exchange.getResponseBody().write(content);
                    exchange.close();
                });
    }

    private static String sha256(Path file) throws Exception {
        byte[] checksum = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
        return HexFormat.of().formatHex(checksum);
    }
}
