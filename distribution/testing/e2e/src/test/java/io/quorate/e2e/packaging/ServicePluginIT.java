package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Installs the {@code registry} plugin, and calls it with grpcurl and curl over mutual TLS with
 * auth enabled.
 */
@Tag("ci")
class ServicePluginIT {
    private static final Path REGISTRY =
            Path.of(
                    System.getProperty("quorate.base", ""),
                    "distribution/examples/service-registry/target/plugin/registry");
    private static final String SERVICE = "quorate.registry.v1.Registry";

    @RegisterExtension final Members members = Members.perTest();

    private final int port = Member.freePort();
    private Certificates certificates;
    private Member member;

    @Test
    void installedRegistryServesGrpcurlAndCurl() throws Exception {
        Path grpcurl = Binaries.grpcurl();
        Path directory = members.newDirectory("service");
        startMember(directory);

        assertContains(SERVICE, succeed(grpcurl(grpcurl, "alice", "list", "")));
        succeed(
                grpcurl(
                        grpcurl,
                        "alice",
                        SERVICE + "/Register",
                        "{\"service\":\"web\",\"instance\":{\"id\":\"a\",\"address\":\"10.0.0.1:80\"},\"ttl_seconds\":300}"));
        for (String version : List.of("--http1.1", "--http2")) {
            assertEquals(
                    "{\"instances\":[{\"id\":\"a\",\"address\":\"10.0.0.1:80\"}]}\n200",
                    succeed(curl("alice", "web", version)));
        }
        assertContains(
                "Code: PermissionDenied",
                run(grpcurl(grpcurl, "alice", SERVICE + "/Resolve", "{\"service\":\"db\"}"))
                        .stderr());
        assertEquals(
                "etcdserver: permission denied\n403",
                succeed(curl("alice", "db/a", "-XPUT", "-daddress=x", "-dttl=5")));
        // A token takes precedence over the certificate.
        assertEquals(
                "etcdserver: invalid auth token\n401",
                succeed(curl("alice", "web", "-HAuthorization: forged.1")));

        watchSeesExpiryAndEndsWithItsClient(grpcurl);
        listenerSharesTheClientPortsTls(directory);

        member.stop();
        String audit = Files.readString(directory.resolve("audit.log"));
        assertRecord(
                audit,
                "\"user\":\"alice\"",
                "\"certificate\":\"alice\"",
                "\"/" + SERVICE + "/Register\"",
                "\"OK\"");
        assertRecord(audit, "\"user\":\"alice\"", "\"/etcdserverpb.KV/Put\"", "/services/web/a");
        assertRecord(audit, "\"user\":\"alice\"", "PUT /registry/v1/services/db/a", "\"403\"");
        assertRecord(audit, "GET /registry/v1/services/web", "\"401\"");
        assertEquals(
                List.of(),
                member.log()
                        .lines()
                        .filter(line ->
                                line.contains("\"level\":\"error\"") || !line.startsWith("{"))
                        .toList());
    }

    private void startMember(Path directory) throws Exception {
        Path plugins = members.newDirectory("plugins");
        assertContains(
                "installed registry ",
                succeed(
                        List.of(
                                Binaries.quorate().toString(),
                                "plugins",
                                "--plugins-dir=" + plugins,
                                "install",
                                REGISTRY.toString())));
        certificates = new Certificates(directory);
        for (String name : List.of("server", "alice")) certificates.issue(name);
        member =
                members.create(
                        "m",
                        Binaries.quorate(),
                        "--plugins-dir=" + plugins,
                        "--service-plugin=registry",
                        "--service-setting=registry.max-ttl=10m",
                        "--listen-extension-urls=https://127.0.0.1:" + port,
                        "--cert-file=" + certificates.certificate("server"),
                        "--key-file=" + certificates.key("server"),
                        "--trusted-ca-file=" + certificates.ca(),
                        "--client-cert-auth",
                        "--audit-log=" + directory.resolve("audit.log"));
        member.start();
        for (String command :
                List.of(
                        "user add root --no-password",
                        "user grant-role root root",
                        "user add alice --no-password",
                        "role add web",
                        "user grant-role alice web",
                        "role grant-permission web --prefix readwrite /services/web/",
                        "auth enable")) {
            succeed(
                    concat(
                            List.of(
                                    Binaries.etcdctl37().toString(),
                                    "--dial-timeout=60s",
                                    "--command-timeout=60s",
                                    "--endpoints=" + member.endpoint()),
                            command.split(" ")));
        }
    }

    private void watchSeesExpiryAndEndsWithItsClient(Path grpcurl) throws IOException {
        Process watch =
                new ProcessBuilder(
                                grpcurl(
                                        grpcurl,
                                        "alice",
                                        SERVICE + "/Watch",
                                        "{\"service\":\"web\"}"))
                        .redirectErrorStream(true)
                        .start();
        try (BufferedReader output = watch.inputReader()) {
            awaitLine(output, "10.0.0.1:80");
            assertEquals(
                    "204",
                    succeed(
                            curl(
                                    "alice",
                                    "web/brief",
                                    "-XPUT",
                                    "-daddress=10.0.0.2:80",
                                    "-dttl=10")));
            awaitLine(output, "10.0.0.2:80");
            awaitLine(output, "removed");
            assertEquals(1, member.metric("etcd_debugging_mvcc_watcher_total"));
        } finally {
            watch.destroyForcibly();
        }
        Wait.until(() -> member.metric("etcd_debugging_mvcc_watcher_total") == 0);
    }

    private void listenerSharesTheClientPortsTls(Path directory) throws Exception {
        String url = "https://localhost:" + port + "/registry/v1/services/web";
        assertNotEquals(
                0, run(List.of("curl", "-sS", "--cacert", certificates.ca(), url)).exitCode());
        Certificates other = new Certificates(Files.createDirectory(directory.resolve("other")));
        for (String name : List.of("server", "alice")) other.issue(name);
        List<String> foreign =
                List.of(
                        "curl",
                        "-sS",
                        "--cert",
                        other.certificate("alice"),
                        "--key",
                        other.key("alice"),
                        url);
        assertNotEquals(0, run(concat(foreign, "--cacert", certificates.ca())).exitCode());

        Files.copy(
                Path.of(other.ca()),
                Path.of(certificates.ca()),
                StandardCopyOption.REPLACE_EXISTING);
        Files.copy(
                Path.of(other.certificate("server")),
                Path.of(certificates.certificate("server")),
                StandardCopyOption.REPLACE_EXISTING);
        Files.copy(
                Path.of(other.key("server")),
                Path.of(certificates.key("server")),
                StandardCopyOption.REPLACE_EXISTING);
        assertContains("10.0.0.1:80", succeed(concat(foreign, "--cacert", other.ca())));
        assertNotEquals(0, run(curl("alice", "web")).exitCode());
    }

    private List<String> grpcurl(Path program, String user, String method, String request) {
        List<String> command =
                List.of(
                        program.toString(),
                        "-cacert",
                        certificates.ca(),
                        "-cert",
                        certificates.certificate(user),
                        "-key",
                        certificates.key(user));
        return concat(
                request.isEmpty() ? command : concat(command, "-d", request),
                "localhost:" + port,
                method);
    }

    /** Returns a command that prints the body and then the status. */
    private List<String> curl(String user, String path, String... options) {
        return concat(
                List.of(
                        "curl",
                        "-sS",
                        "-w%{http_code}",
                        "--cacert",
                        certificates.ca(),
                        "--cert",
                        certificates.certificate(user),
                        "--key",
                        certificates.key(user),
                        "https://localhost:" + port + "/registry/v1/services/" + path),
                options);
    }

    private static List<String> concat(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toList();
    }

    private static Exec.Result run(List<String> command) {
        return Exec.run(command, Map.of(), "");
    }

    private String succeed(List<String> command) {
        Exec.Result result = run(command);
        assertEquals(
                0,
                result.exitCode(),
                () -> command + "\n" + result + (member == null ? "" : member.diagnostics()));
        return result.stdout();
    }

    private static void awaitLine(BufferedReader output, String text) throws IOException {
        StringBuilder seen = new StringBuilder();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.contains(text)) return;
            seen.append(line);
        }
        throw new AssertionError("no \"" + text + "\" in " + seen);
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }

    private static void assertRecord(String audit, String... parts) {
        assertTrue(
                audit.lines().anyMatch(line -> Stream.of(parts).allMatch(line::contains)), audit);
    }
}
