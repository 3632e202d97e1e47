package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Runs members and tools on the cryptography plugins, with etcd's Go client. */
@Tag("ci")
@Timeout(600)
final class CryptoPluginIT {
    private static final List<String> PROVIDERS = List.of("jdk", "conscrypt", "fips");

    @RegisterExtension final Members members = Members.perTest();

    private Path directory;
    private Certificates ca;

    @BeforeEach
    void installPluginsAndIssueCertificates() throws Exception {
        directory = members.newDirectory("files");
        ca = new Certificates(directory);
        ca.issueForJdk("server");
        ca.issueForJdk("client");
        sh(
                "mkdir plugins; cp -r \"$BASE\"/{distribution/{plugins/{conscrypt,fips},examples/service-registry},backends/{encryption,backup-s3}}/target/plugin/* plugins");
    }

    @Test
    void mixedClusterServesGoClientsThroughARotation() throws Exception {
        Cluster cluster = startMixedCluster("tcp");
        ca.issueForJdk("server");
        ca.issueForJdk("client");
        for (String name : PROVIDERS) {
            Member member = cluster.member(name);
            for (String mode : List.of("off", "on")) {
                assertEquals(
                        "OK\n",
                        sh("GODEBUG=fips140=%s ctl %s put key value", mode, member.endpoint()));
            }
            for (int port : List.of(member.clientPort(), member.peerPort())) {
                assertEquals(
                        sh("openssl x509 -in server.pem"), sh("handshake %d | openssl x509", port));
                assertAcceptsIrregularSni(port);
                assertRefusesRenegotiation(port);
            }
            assertContains(
                    "quorate_crypto_provider_info{plugin=\"" + name,
                    sh("get %s/metrics", member.endpoint()));
        }
        assertContains("\"provider\":\"Conscrypt", cluster.member("conscrypt").log());
        assertContains("\"provider\":\"BCJSSE", cluster.member("fips").log());
        assertContains("bcrypt for the passwords", cluster.member("fips").log());

        // The two plugins must reconnect to each other for a quorum.
        cluster.member("jdk").kill();
        cluster.excludeMember("jdk");
        cluster.member("conscrypt").kill();
        cluster.member("conscrypt").start();
        cluster.put("key", "rotated");
        assertEquals("rotated", cluster.get(cluster.member("fips"), "key"));
    }

    private void assertAcceptsIrregularSni(int port) {
        for (String options :
                List.of("-tls1_2 -servername etcd_1", "-tls1_3 -servername etcd:2379")) {
            assertContains("200 OK", getVersion(port, options));
        }
    }

    /** The line R makes OpenSSL renegotiate. */
    private void assertRefusesRenegotiation(int port) {
        String output = sh("echo R | handshake %d -tls1_2 -state 2>&1", port);
        assertContains("RENEGOTIATING", output);
        assertFalse(output.matches("(?s).*RENEGOTIATING.*read server hello.*"), output);
    }

    private String getVersion(int port, String options) {
        return sh(
                "printf 'GET /version HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' | handshake %d -ign_eof %s",
                port, options);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http2", "rafthttp"})
    @Tag("nightly")
    void otherTransportsConnectTheProviders(String transport) {
        startMixedCluster(transport).awaitSameHash();
    }

    private Cluster startMixedCluster(String transport) {
        var cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls(
                                "--cacert=" + ca.ca(),
                                "--cert=" + ca.certificate("client"),
                                "--key=" + ca.key("client"));
        for (String name : PROVIDERS) {
            cluster.withMember(name, flags(name, "--transport=" + transport));
        }
        cluster.start().put("large", "x".repeat(100_000));
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdk", "conscrypt", "fips"})
    @Tag("nightly")
    void savedSessionDoesNotSkipTheRevocationList(String plugin) throws Exception {
        ca.issueForJdk("other");
        Path list = Path.of(ca.revoke("other"));
        Member member = start(plugin, "--client-crl-file=" + list, "--peer-crl-file=" + list);
        for (int port : List.of(member.clientPort(), member.peerPort())) {
            String output = sh("handshake %d -tls1_2 -reconnect", port);
            assertContains("New, TLSv1.2", output);
            assertFalse(output.contains("Reused,"), output);
            assertContains("200 OK", getVersion(port, "-tls1_3 -sess_out ticket"));
            assertFalse(Files.exists(directory.resolve("ticket")));
        }
        Files.copy(Path.of(ca.revoke("client")), list, StandardCopyOption.REPLACE_EXISTING);
        for (String url : List.of(member.endpoint(), member.peerUrl())) sh("! get %s/version", url);
        member.awaitLog(" revoked");
    }

    /**
     * This listener is Helidon's, which drives an engine in another way than the client listeners.
     */
    @ParameterizedTest
    @ValueSource(strings = {"jdk", "conscrypt", "fips"})
    @Tag("nightly")
    void extensionListenerUsesTheProvider(String plugin) {
        String url = "https://127.0.0.1:" + Member.freePort();
        Member member =
                start(plugin, "--service-plugin=registry", "--listen-extension-urls=" + url);
        String request =
                "head -c 50000 /dev/zero | curl -s -m 30 --noproxy '*' -k --cert client.pem --key client.key -o /dev/null -w %%{http_code} %s %s/none || true";
        for (String options :
                List.of("--http1.1", "--http2", "--tls-max 1.2", "--data-binary @-")) {
            assertEquals("404", sh(request, options, url), () -> options + member.diagnostics());
        }
        selfSign("client", "P-256");
        assertEquals("000", sh(request, "", url));
        member.awaitLog("unknown authority");
    }

    /** The guides list these keys. etcd accepts all of them. */
    @ParameterizedTest
    @CsvSource({"jdk, ''", "conscrypt, P-521 ed25519", "fips, ed25519"})
    @Tag("nightly")
    void rejectsOnlyTheListedClientKeys(String plugin, String expected) {
        Member member = start(plugin);
        List<String> rejected = new ArrayList<>();
        for (String key :
                List.of("rsa:1024", "rsa:2048", "rsa:4096", "P-256", "P-384", "P-521", "ed25519")) {
            selfSign("client", key);
            if (!sh("cat client.pem >>ca.pem; ctl %s put key value || true", member.endpoint())
                    .equals("OK\n")) {
                rejected.add(key);
            }
        }
        assertEquals(expected, String.join(" ", rejected), member::diagnostics);
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdk", "conscrypt", "fips"})
    @Tag("nightly")
    void listOfAuthoritiesMayExceedARecord(String plugin) {
        sh(
                "for i in {1..25}; do openssl req -x509 -key server.key -subj \"/CN=$i$(printf '/OU=%%060d' {1..12})\"; done >>ca.pem");
        Member member = start(plugin);
        for (String url : List.of(member.endpoint(), member.peerUrl())) sh("get %s/version", url);
    }

    @ParameterizedTest
    @CsvSource({
        "conscrypt, P-521, server.pem",
        "fips, rsa:1024, server.pem",
        "conscript, P-256, did you mean"
    })
    void unusableKeyOrPluginStopsTheStart(String plugin, String key, String error) {
        selfSign("server", key);
        assertStartFails(error, create(plugin));
    }

    @ParameterizedTest
    @CsvSource({
        "conscrypt, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS1.3",
        "fips, TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305, TLS1.2"
    })
    void unusableCipherSuitesStopTheStart(String plugin, String suite, String version) {
        assertStartFails(
                "check --cipher-suites",
                create(plugin)
                        .addFlags("--cipher-suites=" + suite, "--tls-max-version=" + version));
    }

    @Test
    void fipsExplainsARejectedKeyUsage() {
        String issue =
                "openssl req -x509 -key %s.key -subj /CN=a -addext keyUsage=keyAgreement | tee %<s.pem >>ca.pem";
        Member member = start("fips");
        sh(issue, "client");
        sh("! get %s/version", member.endpoint());
        member.awaitLog("requires the key usage digitalSignature");
        member.stop();
        sh(issue, "server");
        assertStartFails("requires the key usage digitalSignature", create("fips"));
    }

    @Test
    void libraryThatCannotLoadStopsTheStart() {
        String option = "-Dorg.conscrypt.native.workdir=";
        assertStartFails(
                option + "DIR", create("conscrypt").withEnv("QUORATE_JAVA_OPTS", option + "/proc"));
        create("conscrypt").withEnv("QUORATE_JAVA_OPTS", option + directory).start();
    }

    @ParameterizedTest
    @CsvSource({
        "conscrypt, RS256, rsa:2048",
        "conscrypt, PS256, rsa:2048",
        "conscrypt, ES512, P-521",
        "conscrypt, EdDSA, ed25519",
        "fips, RS256, rsa:2048",
        "fips, PS256, rsa:2048",
        "fips, ES512, P-521",
        "fips, HS256, P-256",
        "fips, EdDSA, ed25519"
    })
    @Tag("nightly")
    void tokensAndEncryptedDataAreInterchangeableWithTheJdk(
            String plugin, String method, String key) {
        selfSign("jwt", key);
        sh("openssl rand -base64 32 >data.key");
        Member member =
                start(
                        plugin,
                        "--storage-decorator=encryption",
                        "--storage-setting=encryption.key-file=" + ca.key("data"),
                        "--auth-token=jwt,priv-key=%s,sign-method=%s"
                                .formatted(ca.key("jwt"), method),
                        "--root-password-file=" + ca.key("data"));
        String command = "ctl %s --user root --password \"$(cat data.key)\" %s";
        sh(command, member.endpoint(), "put key value");
        assertEquals(plugin.equals("fips"), member.log().contains("for encryption at rest"));
        member.kill();
        member.addFlags("--crypto-plugin=jdk").start();
        assertEquals("key\nvalue\n", sh(command, member.endpoint(), "get key"));
    }

    /** A library's HTTPS client gets the provider too. The member stands in for an S3 server. */
    @ParameterizedTest
    @ValueSource(strings = {"conscrypt", "fips"})
    @Tag("nightly")
    void etcdutlVerifiesServersThroughTheProvider(String plugin) throws Exception {
        Member server = create("jdk").removeFlags("--trusted-ca-file");
        server.start();
        String list =
                "AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=at-least-112-bits \"$HOME_DIR\"/bin/etcdutl backups list s3://bucket --plugins-dir=plugins --crypto-plugin=%s --backup-setting=s3.endpoint=%s --backup-setting=s3.region=a %s 2>&1 || true";
        Function<String, String> run = flag -> sh(list, plugin, server.endpoint(), flag);
        String trusted = "--backup-setting=s3.ca-file=ca.pem";
        assertContains("404", run.apply(trusted));
        assertFalse(run.apply("").contains("404"), "an unknown authority");
        ca.issueForDomain("example.org", "server");
        assertFalse(run.apply(trusted).contains("404"), "another host");
        // The JDK would accept this key.
        selfSign("server", plugin.equals("fips") ? "ed25519" : "P-521");
        sh("cp server.pem ca.pem");
        assertFalse(run.apply(trusted).contains("404"), "an unsupported key");
    }

    @ParameterizedTest
    @ValueSource(strings = {"conscrypt", "fips"})
    @Tag("nightly")
    void proxyUsesTheDefaultOfItsDistribution(String plugin) {
        sh(
                """
                mkdir bin lib; cp -r "$HOME_DIR"/{bin,conf} .; cp "$HOME_DIR"/lib/*.jar lib
                echo '--crypto-plugin=%s' >lib/distribution.conf
                """,
                plugin);
        assertProxyUsesAPlugin("bin/etcd grpc-proxy start");
    }

    @Test
    void proxyLoadsItsPluginFromAnotherDirectory() {
        assertProxyUsesAPlugin(
                "\"$HOME_DIR\"/bin/etcd grpc-proxy start --crypto-plugin=conscrypt --plugins-dir=plugins");
    }

    private void assertProxyUsesAPlugin(String command) {
        // The proxy refuses a certificate with a common name.
        sh("openssl req -x509 -key client.key -subj /O=clients | tee client.pem >>ca.pem");
        Member member = start("jdk");
        String log =
                sh(
                        """
                        %s --endpoints %s --cacert ca.pem --cert client.pem --key client.key \\
                          --listen-addr 127.0.0.1:%d --cert-file server.pem --key-file server.key --trusted-ca-file ca.pem \\
                          >proxy.log 2>&1 &
                        trap "cat proxy.log; kill $!" EXIT
                        ctl https://127.0.0.1:%3$d --dial-timeout=50s --command-timeout=50s put key value
                        """,
                        command, member.endpoint(), Member.freePort());
        assertContains("using cryptography plugin", log);
    }

    private static void assertStartFails(String error, Member member) {
        member.launch();
        assertEquals(1, member.awaitExit(), member::diagnostics);
        assertContains(
                error,
                member.log()
                        .lines()
                        .filter(line -> line.contains("\"error\":"))
                        .findFirst()
                        .orElse("no error was logged"));
    }

    private Member start(String plugin, String... extraFlags) {
        Member member = create(plugin).addFlags(extraFlags);
        member.start();
        return member;
    }

    private Member create(String plugin) {
        return members.create(plugin, Binaries.quorate(), flags(plugin)).withTls();
    }

    private String[] flags(String plugin, String... extraFlags) {
        List<String> flags = new ArrayList<>(List.of(extraFlags));
        flags.add("--crypto-plugin=" + plugin);
        flags.add("--plugins-dir=" + directory.resolve("plugins"));
        for (String prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "cert-file=" + ca.certificate("server"));
            flags.add(prefix + "key-file=" + ca.key("server"));
            flags.add(prefix + "trusted-ca-file=" + ca.ca());
        }
        return flags.toArray(String[]::new);
    }

    private void selfSign(String name, String key) {
        sh(
                "openssl req -x509 -nodes -newkey %s -keyout %s.key -out %2$s.pem -subj /CN=%2$s -addext subjectAltName=IP:127.0.0.1",
                key.startsWith("P-") ? "ec -pkeyopt ec_paramgen_curve:" + key : key, name);
    }

    private String sh(String format, Object... arguments) {
        String functions =
                """
                cd "$FILES"
                ctl() { "$ETCD_CLIENT" --cacert ca.pem --cert client.pem --key client.key --endpoints "$@"; }
                get() { curl -sSf -m 30 --noproxy '*' --cacert ca.pem --cert client.pem --key client.key "$1"; }
                handshake() { openssl s_client -cert client.pem -key client.key -connect "127.0.0.1:$1" "${@:2}" || true; }
                """;
        Exec.Result result =
                Exec.run(
                        List.of("bash", "-ec", functions + format.formatted(arguments)),
                        Map.of(
                                "FILES",
                                directory.toString(),
                                "BASE",
                                System.getProperty("quorate.base"),
                                "HOME_DIR",
                                Binaries.home().toString(),
                                "ETCD_CLIENT",
                                Binaries.etcdctl37().toString(),
                                "JAVA_HOME",
                                System.getProperty("java.home")),
                        "");
        assertEquals(0, result.exitCode(), () -> format + "\n" + result);
        return result.stdout();
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
