package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.plugin.ldap.Slapd;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * Follows the guides in {@code docs/extending} as a vendor would, outside the repository: builds
 * the example of each of the four kinds of extension, and packs and runs a distribution that
 * combines the kinds.
 */
@Tag("nightly")
class VendorDistributionIT {
    @RegisterExtension static final Members SHARED = Members.perClass();

    private static final List<Example> EXAMPLES =
            List.of(
                    // Its TCK takes the longest, so it is built first.
                    new Example("storage-decorator.md", "large-writes"),
                    new Example("authentication-plugin.md", "api-key"),
                    new Example("admission-plugin.md", "protect"),
                    new Example("service-plugin.md", "notes"));
    private static final List<String> NAMES = List.of("m0", "m1", "m2");
    private static final String ALICE = "--user=alice:" + Slapd.PASSWORD;
    private static final String ROOT = "--user=root:local-secret";

    /** Occurs in every value that is written to the cluster. */
    private static final String SECRET = "confidential";

    private static final String RULES =
            """
            {"rules": [
              {"prefix": "/config/", "schema": {"properties": {"port": {"minimum": 1}}}},
              {"prefix": "/services/", "maxValueBytes": 64}
            ]}
            """;

    @TempDir static Path directory;
    private static Release release;

    @RegisterExtension final Members members = Members.perTest();

    private final Map<String, Integer> extensionPorts = new HashMap<>();
    private Certificates certificates;
    private Cluster cluster;

    /** A guide, and the name of its plugin and Maven project. */
    private record Example(String guide, String name) {
        Path target() {
            return directory.resolve(name).resolve("target");
        }
    }

    /** Builds the examples in one reactor, whose projects inherit nothing from it. */
    @BeforeAll
    @Timeout(900)
    static void buildExamples() throws Exception {
        release = Release.stagedOrStandIn(SHARED.newDirectory("release"));
        StringBuilder modules = new StringBuilder();
        for (Example example : EXAMPLES) {
            extractFiles(guide(example.guide()), directory.resolve(example.name()));
            modules.append("<module>").append(example.name()).append("</module>");
        }
        Files.writeString(
                directory.resolve("pom.xml"),
                """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>com.example</groupId><artifactId>all</artifactId><version>1</version>
                  <packaging>pom</packaging><modules>%s</modules>
                </project>
                """
                        .formatted(modules));
        runMaven("package -DskipTests");
    }

    private static void runMaven(String arguments) throws Exception {
        VendorGuideIT.runScript(
                "mvn -B -ntp -T2 " + arguments,
                directory,
                release.environment(SHARED.newDirectory("maven")));
    }

    /** The earlier tiers run the same TCKs on Quorate's own plugins. */
    @Test
    @Timeout(900)
    void examplesPassTheirTcks() throws Exception {
        runMaven("test");
        for (Example example : EXAMPLES) {
            String reports =
                    ReleaseArtifacts.sh(example.target(), "cat surefire-reports/TEST-*.xml");
            int passed = reports.split("<testcase ").length - reports.split("<skipped").length;
            assertTrue(passed >= 3, () -> example + " passed " + passed + " tests");
        }
    }

    @Test
    void examplesInstallAndBehaveAsTheGuidesSay() throws IOException {
        String plugins = "--plugins-dir=" + members.newDirectory("plugins");
        for (Example example : EXAMPLES) {
            Path jar = example.target().resolve(example.name() + "-1.0.0.jar");
            assertContains(
                    "installed " + example.name() + " 1.0.0",
                    Exec.run(Binaries.quorate(), "plugins", plugins, "install", jar).output());
        }
        String key = "key-0123456789";
        String listener = "127.0.0.1:" + Member.freePort();
        cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember(
                                "m0",
                                plugins,
                                "--bcrypt-cost=4",
                                "--authentication-plugin=api-key",
                                "--authentication-setting=api-key.file="
                                        + Files.writeString(directory.resolve("key"), key + "\n"),
                                "--admission-plugin=protect",
                                "--admission-setting=protect.prefix=/live/",
                                "--service-plugin=notes",
                                "--listen-extension-urls=http://" + listener,
                                "--storage-decorator=large-writes",
                                "--storage-setting=large-writes.threshold=64KiB")
                        .start();
        Member member = cluster.member("m0");

        cluster.etcdctl("put", "/live/a", "1")
                .assertFails(
                        "etcdserver: admission denied: plugin \"protect\": /live/ needs the role release");

        cluster.put("/notes/todo", "milk");
        assertEquals(
                "milk", Exec.run("curl", "-sS", "http://" + listener + "/notes/v1/todo").output());
        assertContains(
                "\"text\": \"milk\"",
                Exec.run(
                                Binaries.grpcurl(),
                                "-plaintext",
                                "-d",
                                "{\"name\": \"todo\"}",
                                listener,
                                "example.Notes/Read")
                        .output());

        assertFalse(member.log().contains("\"writing "));
        cluster.put("/large", SECRET.repeat(6000));
        member.awaitLog("\"writing ");

        enableAuth("/app/");
        cluster.etcdctl("--user=robot:" + key, "put", "/app/a", "1").output();
        cluster.etcdctl("--user=robot:key-1", "get", "/app/a").assertFails("authentication failed");

        // Shows that the search for plaintext finds it.
        member.stop();
        assertNotEquals(List.of(), filesContaining(SECRET, member.dataDir()));
    }

    @Test
    void combinedDistributionServesLdapUsersThroughALeaderKill() throws Exception {
        Path site = members.newDirectory("site");
        try (var slapd = new Slapd(site.resolve("slapd"), "localhost")) {
            startCluster(pack(site).resolve("bin/etcd"), site, slapd);
            enableAuth("/config/", "/notes/todo", "/services/web/", "/services/billing/");
            Member leader = cluster.awaitLeader(ROOT);
            checkMember(leader, "before");

            leader.kill();
            checkMember(cluster.anyMemberExcept(cluster.awaitLeader(ROOT)), "during");

            leader.start();
            checkMember(leader, "after");
            String token = login(leader, "alice");
            String instances = rest(leader, token, "registry/v1/services/web");
            for (String phase : List.of("before", "during", "after")) {
                assertContains(SECRET + "-" + phase + ":80", instances);
                assertContains(
                        SECRET,
                        cluster.etcdctlAt(leader, ALICE, "get", "/config/" + phase).output());
            }
        }
        for (String name : NAMES) {
            Member member = cluster.member(name);
            member.stop();
            assertContains(
                    "\"product\":\"Acme Store\",\"product-version\":\"2.0.0\"", member.log());
            assertEquals(List.of(), filesContaining(SECRET, member.directory()));
            for (String text : List.of("/config/", "/services/", "ldap:alice")) {
                assertEquals(List.of(), filesContaining(text, member.dataDir()), text);
            }
        }
    }

    /** Builds the guide's distribution with {@code site} in place of /etc/etcd, and extracts it. */
    private static Path pack(Path site) throws IOException {
        String guide = guide("custom-distribution.md");
        String section = guide.substring(guide.indexOf("## Combine"));
        extractFiles(section.replace("/etc/etcd", site.toString()), directory);
        Matcher commands = VendorGuideIT.SHELL_BLOCK.matcher(section);
        assertTrue(commands.find());
        ReleaseArtifacts.sh(
                directory,
                "QUORATE_RELEASE=$1\n"
                        + commands.group(1)
                        + "tar -xzf dist/acme-store-2.0.0.tar.gz",
                release.directory());
        return directory.resolve("acme-store-2.0.0");
    }

    /** Passes only the site's configuration. The distribution's defaults select the plugins. */
    private void startCluster(Path executable, Path site, Slapd slapd) throws Exception {
        Files.writeString(site.resolve("rules.json"), RULES);
        ReleaseArtifacts.sh(site, "umask 077; head -c 32 /dev/urandom | base64 >encryption.keys");
        certificates = new Certificates(site);
        certificates.issue("member");
        // Without a common name, the certificate identifies no user.
        certificates.issue("client", "O=clients");

        List<String> flags =
                new ArrayList<>(
                        List.of(
                                "--bcrypt-cost=4",
                                "--authentication-timeout=30s",
                                "--admission-timeout=30s"));
        for (String prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "cert-file=" + certificates.certificate("member"));
            flags.add(prefix + "key-file=" + certificates.key("member"));
            flags.add(prefix + "trusted-ca-file=" + certificates.ca());
            flags.add(prefix + "client-cert-auth");
        }
        // alice is a developer, and bob is an operator.
        Map<String, String> ldap = slapd.settings();
        ldap.put(
                "roles",
                "app:cn=developers,%1$s;app:cn=operators,%1$s;release:cn=operators,%1$s"
                        .formatted(Slapd.GROUPS));
        ldap.forEach(
                (key, value) -> flags.add("--authentication-setting=ldap." + key + "=" + value));

        cluster =
                new Cluster(members, executable)
                        .withTls(
                                "--cacert=" + certificates.ca(),
                                "--cert=" + certificates.certificate("client"),
                                "--key=" + certificates.key("client"));
        for (String name : NAMES) {
            extensionPorts.put(name, Member.freePort());
            cluster.withMember(name, flags.toArray(String[]::new))
                    .member(name)
                    .addFlags("--listen-extension-urls=https://" + listener(name));
        }
        cluster.start();
    }

    /** Grants the role app access to the prefixes. */
    private void enableAuth(String... prefixes) {
        cluster.etcdctl("user", "add", "root:local-secret").output();
        cluster.etcdctl("role", "add", "app").output();
        for (String prefix : prefixes) {
            cluster.etcdctl("role", "grant-permission", "app", "readwrite", prefix, "--prefix")
                    .output();
        }
        cluster.etcdctl("auth", "enable").output();
        // A new cluster raises its protocol version shortly after it has started.
        cluster.await(() ->
                !cluster.etcdctl(ALICE, "get", prefixes[0]).stderr().contains("protocol version"));
    }

    private void checkMember(Member member, String phase) {
        String key = "/config/" + phase;
        String value = "{\"port\":%d,\"password\":\"" + SECRET + "\"}";
        cluster.etcdctlAt(member, ALICE, "put", key, value.formatted(80)).output();
        cluster.etcdctlAt(member, ALICE, "put", key, value.formatted(0))
                .assertFails(
                        "admission denied: plugin \"schema\": key \"%s\": $.port: must have a minimum value of 1"
                                .formatted(key));
        cluster.etcdctlAt(member, ALICE, "put", "/other", SECRET).assertFails("permission denied");
        assertContains(value.formatted(80), cluster.etcdctlAt(member, ROOT, "get", key).output());

        String alice = login(member, "alice");
        checkNotes(member, alice, SECRET + " " + phase);
        checkRegistry(member, alice, phase);
    }

    private void checkNotes(Member member, String token, String note) {
        cluster.etcdctlAt(member, ALICE, "put", "/notes/todo", note).output();
        assertEquals(note + " 200", rest(member, token, "notes/v1/todo"));
        assertEquals("etcdserver: permission denied\n 403", rest(member, token, "notes/v1/other"));
        assertEquals("etcdserver: user name is empty\n 401", rest(member, "", "notes/v1/todo"));
        assertContains(
                note, grpc(member, token, "example.Notes/Read", "{\"name\":\"todo\"}").output());
    }

    private void checkRegistry(Member member, String alice, String id) {
        String address = SECRET + "-" + id + ":80";
        register(member, alice, "web", id, address).output();
        register(member, alice, "db", id, address).assertFails("Code: PermissionDenied");
        register(member, alice, "web", id, address.repeat(5))
                .assertFails("admission denied: plugin \"schema\"");

        // The admission plugin sees the roles that come from the directory's groups.
        String path = "registry/v1/services/billing/" + id;
        String[] form = {"-XPUT", "-daddress=" + address, "-dttl=3600"};
        assertEquals(
                "etcdserver: admission denied: plugin \"protect\": /services/billing/ needs the role release\n 400",
                rest(member, alice, path, form));
        assertEquals(" 204", rest(member, login(member, "bob"), path, form));
    }

    private Exec.Result register(
            Member member, String token, String service, String id, String address) {
        return grpc(
                member,
                token,
                "quorate.registry.v1.Registry/Register",
                "{\"service\":\"%s\",\"instance\":{\"id\":\"%s\",\"address\":\"%s\"},\"ttl_seconds\":3600}"
                        .formatted(service, id, address));
    }

    private Exec.Result grpc(Member member, String token, String method, String request) {
        return Exec.run(
                Binaries.grpcurl(),
                "-cacert=" + certificates.ca(),
                "-cert=" + certificates.certificate("client"),
                "-key=" + certificates.key("client"),
                "-H=token: " + token,
                "-d=" + request,
                listener(member.name()),
                method);
    }

    /** Returns the body, a space and the status. An empty token is not sent. */
    private String rest(Member member, String token, String path, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.add("-w %{http_code}");
        if (!token.isEmpty()) arguments.add("-HAuthorization: " + token);
        return curl("https://" + listener(member.name()) + "/" + path, arguments);
    }

    private String login(Member member, String user) {
        String request = "-d{\"name\":\"%s\",\"password\":\"%s\"}".formatted(user, Slapd.PASSWORD);
        String response = curl(member.endpoint() + "/v3/auth/authenticate", List.of(request));
        assertContains("\"token\"", response);
        return (String) ReleaseArtifacts.valueAt(JsonReader.parse(response), "token");
    }

    private String curl(String url, List<String> options) {
        List<String> command = new ArrayList<>(List.of("curl", "-sS", url));
        command.addAll(List.of("--cacert", certificates.ca()));
        command.addAll(List.of("--cert", certificates.certificate("client")));
        command.addAll(List.of("--key", certificates.key("client")));
        command.addAll(options);
        return Exec.run(command.toArray()).output();
    }

    private String listener(String memberName) {
        return "127.0.0.1:" + extensionPorts.get(memberName);
    }

    private static String guide(String name) throws IOException {
        return release.guide("extending/" + name);
    }

    /** Writes each code block that is introduced by a file name. */
    private static void extractFiles(String page, Path project) throws IOException {
        Matcher block = ExternalProjectsIT.GUIDE_FILE.matcher(page);
        while (block.find()) {
            Path file = project.resolve(block.group(1));
            Files.createDirectories(file.getParent());
            Files.writeString(file, block.group(2));
        }
    }

    private static List<Path> filesContaining(String text, Path root) throws IOException {
        List<Path> matches = new ArrayList<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, ISO_8859_1).contains(text)) matches.add(file);
            }
        }
        return matches;
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
