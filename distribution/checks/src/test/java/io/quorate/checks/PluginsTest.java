package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import com.sun.net.httpserver.SimpleFileServer;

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

/** {@code etcd plugins install}, {@code verify} and {@code remove}, with what the build makes. */
class PluginsTest {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final Path HAZELCAST =
            BASE.resolve("transports/hazelcast/target/plugin/hazelcast");

    @RegisterExtension final Members members = Members.perTest();

    private static Exec.Outcome plugins(Path directory, String... words) {
        List<String> command = new ArrayList<>(List.of(Binaries.ours().toString(), "plugins"));
        command.add("--plugins-dir=" + directory);
        command.addAll(List.of(words));
        return Exec.run(command, Map.of(), "");
    }

    private static void refused(String why, Exec.Outcome outcome) {
        assertEquals(1, outcome.exit(), outcome::toString);
        assertTrue(outcome.err().contains(why), outcome::err);
    }

    /** Whatever fails, the server finds a whole plugin or none. */
    private static List<String> visible(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> !name.equals(".lock"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void aClusterTalksByAnInstalledTransport() throws IOException {
        Path directory = members.folder("plugins");
        Exec.Outcome installed = plugins(directory, "install", HAZELCAST.toString());
        assertEquals(0, installed.exit(), installed::err);
        assertTrue(installed.out().startsWith("installed hazelcast "), installed::out);
        assertEquals(List.of("hazelcast"), visible(directory));
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < 3; i++) addresses.add("127.0.0.1:" + Member.freePort());
        Cluster cluster = new Cluster(members, Binaries.ours());
        for (int i = 0; i < 3; i++) {
            cluster.with(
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
    void aPluginComesWholeOrNotAtAll() throws Exception {
        Path directory = members.folder("plugins");
        Path jar = BadInputTest.pluginWithoutItsNativePart(members.folder("built").resolve("acme"));
        String sum = sha256(jar);
        refused("was expected", plugins(directory, "install", "--sha256=00", jar.toString()));
        Path text = Files.writeString(jar.resolveSibling("text.jar"), "no jar");
        refused("text.jar", plugins(directory, "install", text.toString()));
        assertEquals(List.of(), visible(directory));
        // What an installation left that was killed.
        Files.writeString(
                Files.createDirectories(directory.resolve(".coming/plugin")).resolve("half.jar"),
                "half");
        Exec.Outcome installed = plugins(directory, "install", "--sha256=" + sum, jar.toString());
        assertEquals(0, installed.exit(), installed::err);
        assertEquals(List.of("acme"), visible(directory));
        refused("remove acme", plugins(directory, "install", jar.toString()));
        String json = plugins(directory, "-w", "json").out();
        assertTrue(json.contains("{\"name\":\"acme\",\"kind\":\"storage (state)\""), json);
        assertEquals("acme: as installed\n", plugins(directory, "verify").out());
        Files.write(directory.resolve("acme/acme.jar"), new byte[1], StandardOpenOption.APPEND);
        refused("acme.jar has changed", plugins(directory, "verify", "acme"));
        assertEquals("removed acme\n", plugins(directory, "remove", "acme").out());
        assertEquals(List.of(), visible(directory));
    }

    @Test
    void aSignedJarMustBeAsItWasSigned() throws IOException {
        Path directory = members.folder("plugins");
        Path built = members.folder("built");
        String jar = BadInputTest.pluginWithoutItsNativePart(built.resolve("acme")).toString();
        String store = built.resolve("keys.p12").toString();
        jdk(
                "keytool -genkeypair -keyalg EC -alias acme -dname CN=Acme -storepass secret",
                "-keystore",
                store);
        jdk("jarsigner -storepass secret", "-keystore", store, jar, "acme");
        Exec.Outcome installed = plugins(directory, "install", jar);
        assertTrue(installed.out().endsWith("signed by CN=Acme\n"), installed::toString);
        Path added = Files.writeString(built.resolve("added.txt"), "by somebody else");
        String folder = built.toString();
        BadInputTest.tool(
                "jar", "--update", "--file", jar, "-C", folder, added.getFileName().toString());
        refused("not its entry added.txt", plugins(directory, "install", "--name=other", jar));
        assertEquals(List.of("acme"), visible(directory));
    }

    /** Runs a program of the JDK; the first text is its name and words without blanks. */
    private static void jdk(String words, String... more) {
        List<String> command = new ArrayList<>(List.of(words.split(" ")));
        command.set(0, System.getProperty("java.home") + "/bin/" + command.getFirst());
        command.addAll(List.of(more));
        Exec.Outcome outcome = Exec.run(command, Map.of(), "");
        assertEquals(0, outcome.exit(), outcome::toString);
    }

    @Test
    void plainHttpUrlRequiresExplicitChecksum() throws Exception {
        Path directory = members.folder("plugins");
        Path jar = BadInputTest.pluginWithoutItsNativePart(members.folder("built").resolve("acme"));
        byte[] content = Files.readAllBytes(jar);
        HttpServer web =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

        serve(web, "/acme.jar", content);
        serve(web, "/acme.jar.sha256", (sha256(jar) + "  acme.jar\n").getBytes());
        web.start();
        try {
            String url = "http://127.0.0.1:" + web.getAddress().getPort();
            refused("give --sha256", plugins(directory, "install", url + "/acme.jar"));
            refused(
                    "was expected",
                    plugins(directory, "install", "--sha256=00", url + "/acme.jar"));
            assertEquals(List.of(), visible(directory));
            Exec.Outcome installed =
                    plugins(directory, "install", "--sha256=" + sha256(jar), url + "/acme.jar");
            assertEquals(0, installed.exit(), installed::err);
            assertEquals(List.of("acme"), visible(directory));
        } finally {
            web.stop(0);
        }
    }

    @Test
    void repositoriesAndRedirectsOverPlainHttpRequireExplicitChecksums() throws Exception {
        Path jar = BadInputTest.pluginWithoutItsNativePart(members.folder("built").resolve("acme"));
        Path helper = jarWithoutClasses();
        Path repository = members.folder("repository");
        publish(repository, "acme", jar, "helper");
        publish(repository, "helper", helper, "");
        String file = "/com/acme/acme/1/acme-1.jar";
        Files.writeString(Path.of(repository + file + ".sha256"), sha256(jar));

        Path keys = members.folder("keys").resolve("keys.p12");
        jdk(
                "keytool -genkeypair -keyalg EC -alias web -dname CN=web -ext san=ip:127.0.0.1 -storepass secret",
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
            String one = "--sha256=" + sha256(jar);
            String both = one + "," + sha256(helper);
            Path cache = members.folder("cache");
            refused("give --sha256", install(keys, cache, "--repository=" + http, acme));
            refused(
                    "helper-1.jar has the SHA-256",
                    install(keys, cache, "--repository=" + http, one, acme));
            refused("give --sha256", install(keys, cache, "--repository=" + http, acme));
            refused(
                    "needs --sha256",
                    install(keys, cache, "--repository=" + https + "/moved", acme));
            refused("redirects to plain HTTP", install(keys, cache, https + "/moved" + file));
            for (Exec.Outcome installed :
                    List.of(
                            install(keys, cache, "--repository=" + http, both, acme),
                            install(keys, cache, "--repository=" + https, acme),
                            install(keys, cache, https + file),
                            install(keys, cache, one, https + "/moved" + file))) {
                assertEquals(0, installed.exit(), installed::err);
            }
        } finally {
            plain.stop(0);
            secure.stop(0);
        }
    }

    /** Installs into a new directory, trusting the given key store. */
    private Exec.Outcome install(Path keys, Path cache, String... words) {
        List<String> command =
                new ArrayList<>(List.of(Binaries.ours().toString(), "plugins", "install"));
        command.add("--plugins-dir=" + members.folder("plugins"));
        command.addAll(List.of(words));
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

    /** The artifact needs another, which its description alone names. */
    @Test
    void anArtifactBringsWhatItNeeds() throws Exception {
        Path directory = members.folder("plugins");
        Path jar = BadInputTest.pluginWithoutItsNativePart(members.folder("built").resolve("acme"));
        Path repository = members.folder("repository");
        publish(repository, "acme", jar, "helper");
        publish(repository, "helper", Binaries.home().resolve("LICENSE"), "");
        Path cache = members.folder("cache");
        Map<String, String> local = Map.of("QUORATE_JAVA_OPTS", "-Dmaven.repo.local=" + cache);
        List<String> install =
                List.of(
                        Binaries.ours().toString(),
                        "plugins",
                        "install",
                        "--plugins-dir=" + directory,
                        "--repository=" + repository.toUri(),
                        "com.acme:acme:1");
        Exec.Outcome broken = Exec.run(install, local, "");
        // A license is no jar, which the trial finds.
        refused("helper-1.jar", broken);
        assertFalse(Files.exists(directory.resolve("acme")));
        publish(repository, "helper", jarWithoutClasses(), "logging");
        // A library that the server has too.
        publish(repository, "logging", ownLibrary("slf4j-api"), "");
        Path again = members.folder("cache");
        Exec.Outcome installed =
                Exec.run(install, Map.of("QUORATE_JAVA_OPTS", "-Dmaven.repo.local=" + again), "");
        assertEquals(0, installed.exit(), installed::err);
        assertEquals(
                List.of("SHA256SUMS", "acme-1.jar", "helper-1.jar"),
                visible(directory.resolve("acme")));
    }

    private static Path ownLibrary(String name) throws IOException {
        try (Stream<Path> files = Files.list(Binaries.home().resolve("lib"))) {
            return files.filter(file -> file.getFileName().toString().startsWith(name))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private Path jarWithoutClasses() throws IOException {
        Path folder = members.folder("helper");
        Files.writeString(folder.resolve("help.txt"), "help");
        Path jar = members.folder("built").resolve("helper.jar");
        BadInputTest.tool(
                "jar", "--create", "--file", jar.toString(), "-C", folder.toString(), ".");
        return jar;
    }

    private static void publish(Path repository, String name, Path jar, String needs)
            throws Exception {
        Path folder = Files.createDirectories(repository.resolve("com/acme/" + name + "/1"));
        String dependency =
                needs.isEmpty()
                        ? ""
                        : "<dependencies><dependency><groupId>com.acme</groupId><artifactId>"
                                + needs
                                + "</artifactId><version>1</version></dependency></dependencies>";
        String pom =
                "<project><modelVersion>4.0.0</modelVersion><groupId>com.acme</groupId><artifactId>"
                        + name
                        + "</artifactId><version>1</version>"
                        + dependency
                        + "</project>";
        byte[] content = Files.readAllBytes(jar);
        for (var file : Map.of(".jar", content, ".pom", pom.getBytes()).entrySet()) {
            Path path = folder.resolve(name + "-1" + file.getKey());
            Files.write(path, file.getValue());
            byte[] sum = MessageDigest.getInstance("SHA-1").digest(file.getValue());
            Files.writeString(
                    path.resolveSibling(path.getFileName() + ".sha1"),
                    HexFormat.of().formatHex(sum));
        }
    }

    private static void serve(HttpServer web, String path, byte[] content) {
        web.createContext(
                path,
                call -> {
                    boolean there = call.getRequestURI().getPath().equals(path);
                    call.sendResponseHeaders(there ? 200 : 404, there ? content.length : -1);
                    if (there) call.getResponseBody().write(content);
                    call.close();
                });
    }

    private static String sha256(Path file) throws Exception {
        byte[] sum = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
        return HexFormat.of().formatHex(sum);
    }
}
