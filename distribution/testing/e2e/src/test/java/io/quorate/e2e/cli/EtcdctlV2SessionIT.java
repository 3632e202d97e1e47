package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdctlRunner;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.InProcessEtcdctl;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.SessionScript;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs session scripts with {@code ETCDCTL_API=2} using etcdctl 3.4 and Quorate's etcdctl, each
 * against its own etcd 3.4. Exit codes and output must be identical.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("ci")
final class EtcdctlV2SessionIT {
    /** Both servers advertise this URL so that they derive the same IDs. It is never dialed. */
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @RegisterExtension final Members members = Members.perTest();

    /** Starts an etcd 3.4 and returns its endpoint. */
    private String startServer(String name) {
        return members.start(
                        name,
                        Binaries.etcd34(),
                        "--enable-v2",
                        "--initial-advertise-peer-urls=" + PEER_URL,
                        "--initial-cluster=m1=" + PEER_URL)
                .endpoint();
    }

    @ParameterizedTest
    @ValueSource(strings = {"v2-keys", "v2-members", "v2-auth"})
    @Tag("CT-04")
    @Tag("C2-22")
    void outputMatchesEtcdctl34(String name) {
        Path referenceBinary = Binaries.etcdctl34();
        String referenceEndpoint = startServer("reference");
        String testedEndpoint = startServer("under-test");
        String memberId =
                runEtcdctl(referenceBinary, referenceEndpoint, List.of("member", "list"), "")
                        .stdout()
                        .replaceAll(":.*\\R", "");
        for (SessionScript.Command command : SessionScript.read(name).commands()) {
            String line = command.text().replace("{id}", memberId).replace("{peer}", PEER_URL);
            List<String> args =
                    SessionScript.splitArguments("--timeout=60s --total-timeout=60s " + line);
            assertEquals(
                    runEtcdctl(referenceBinary, referenceEndpoint, args, command.stdin()),
                    runEtcdctl(Binaries.quorateEtcdctl(), testedEndpoint, args, command.stdin()),
                    name + ":" + command.line() + ": " + line);
        }
    }

    /**
     * Uses a server that never responds. With a real server, a very short timeout would race with
     * the dial and the response, and etcdctl would print either of two errors.
     */
    @ParameterizedTest
    @CsvSource({"1s, 1m, exceeded header timeout", "1m, 3s, context deadline exceeded"})
    @Tag("C2-01")
    void timeoutErrorsMatchEtcdctl34(String timeout, String totalTimeout, String expected)
            throws IOException {
        try (var unresponsiveServer = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String endpoint = "127.0.0.1:" + unresponsiveServer.getLocalPort();
            List<String> args =
                    List.of(
                            "--no-sync",
                            "--timeout=" + timeout,
                            "--total-timeout=" + totalTimeout,
                            "get",
                            "/a");
            Exec.Result referenceResult = runEtcdctl(Binaries.etcdctl34(), endpoint, args, "");
            assertTrue(referenceResult.stderr().contains(expected), referenceResult::stderr);
            assertEquals(
                    referenceResult, runEtcdctl(Binaries.quorateEtcdctl(), endpoint, args, ""));
        }
    }

    private static Exec.Result runEtcdctl(
            Path etcdctlBinary, String endpoint, List<String> args, String stdin) {
        List<String> command = new ArrayList<>(List.of(etcdctlBinary.toString()));
        command.addAll(args);
        Exec.Result result;
        if (InProcessEtcdctl.supports(command)) {
            result = InProcessEtcdctl.run(command, environment(endpoint), stdin);
        } else {
            // Background jobs of a shell, and their children, ignore SIGINT.
            command.addAll(0, List.of("env", "--default-signal=INT"));
            result = Exec.run(command, environment(endpoint), stdin);
        }
        return new Exec.Result(
                result.exitCode(),
                normalize(endpoint, result.stdout()),
                normalize(endpoint, EtcdctlRunner.stripGoClientDetails(result.stderr())));
    }

    private static Map<String, String> environment(String endpoint) {
        return Map.of("ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", "http://" + endpoint);
    }

    /**
     * Masks variable output. etcdctl 3.4 prints one extra space per role before the role list, and
     * a link to its documentation.
     */
    private static String normalize(String endpoint, String text) {
        return text.replaceAll("Roles: +", "Roles: ")
                .replaceAll("For more details, read the documentation at .*\\R", "")
                .replace(endpoint, "ENDPOINT")
                .replaceAll("\"expiration\":\"[^\"]*\"", "\"expiration\":TIME")
                .replaceAll("(\"ttl\":|TTL: )[1-9]\\d*", "$1N");
    }

    /**
     * The output is not compared with etcdctl 3.4, which takes the last argument as the key unless
     * a flag comes first, contrary to its documentation.
     */
    @Test
    @Tag("C2-14")
    void execWatchRunsCommandForEachEvent() {
        String endpoint = startServer("watched");
        Exec.Result set =
                runEtcdctl(
                        Binaries.quorateEtcdctl(),
                        endpoint,
                        List.of("set", "/watched/key", "one"),
                        "");
        assertEquals(0, set.exitCode(), set::stderr);
        List<String> args =
                List.of(
                        "exec-watch",
                        "--after-index=3",
                        "--recursive",
                        "/watched",
                        "--",
                        "sh",
                        "-c",
                        "env | grep ^ETCD_WATCH | sort; kill -INT $PPID");
        Exec.Result watch = runEtcdctl(Binaries.quorateEtcdctl(), endpoint, args, "");
        assertEquals(
                """
                ETCD_WATCH_ACTION=set
                ETCD_WATCH_KEY=/watched/key
                ETCD_WATCH_MODIFIED_INDEX=4
                ETCD_WATCH_VALUE=one
                """,
                watch.stdout());
        assertEquals(0, watch.exitCode(), watch::stderr);
    }
}
