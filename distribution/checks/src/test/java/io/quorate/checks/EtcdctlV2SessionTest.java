package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
 * Plays sessions with {@code ETCDCTL_API=2} by the etcdctl of etcd 3.4 and by ours, each at an etcd
 * 3.4 of its own: exit codes and all output are the same.
 */
@Execution(ExecutionMode.CONCURRENT)
final class EtcdctlV2SessionTest {
    /** Both servers advertise it, so that both have the same ids; nobody dials it. */
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @RegisterExtension final Members members = Members.perTest();

    /** Starts one and returns its endpoint. */
    private String server(String name) {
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
    void ourToolSaysWhatTheRealOneSays(String name) {
        Path real = Binaries.etcdctl34();
        String first = server("real");
        String second = server("own");
        String id = run(real, first, List.of("member", "list"), "").out().replaceAll(":.*\\R", "");
        for (Session.Call call : Session.read(name).calls()) {
            String line = call.text().replace("{id}", id).replace("{peer}", PEER_URL);
            List<String> words = Session.split(line);
            assertEquals(
                    run(real, first, words, call.stdin()),
                    run(Binaries.ownEtcdctl(), second, words, call.stdin()),
                    name + ":" + call.line() + ": " + line);
        }
    }

    /**
     * The server never answers. A time-out too short for a real server would race with the dial or
     * the answer, and the real tool would say one of two things.
     */
    @ParameterizedTest
    @CsvSource({"1s, 1m, exceeded header timeout", "1m, 3s, context deadline exceeded"})
    void bothToolsSayWhichTimeIsUp(String timeout, String total, String said) throws IOException {
        try (var silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String endpoint = "127.0.0.1:" + silent.getLocalPort();
            List<String> words =
                    List.of(
                            "--no-sync",
                            "--timeout=" + timeout,
                            "--total-timeout=" + total,
                            "get",
                            "/a");
            Exec.Outcome real = run(Binaries.etcdctl34(), endpoint, words, "");
            assertTrue(real.err().contains(said), real::err);
            assertEquals(real, run(Binaries.ownEtcdctl(), endpoint, words, ""));
        }
    }

    private static Exec.Outcome run(Path tool, String endpoint, List<String> words, String stdin) {
        List<String> command = new ArrayList<>(List.of(tool.toString()));
        command.addAll(words);
        Exec.Outcome outcome;
        if (InProcessEtcdctl.supports(command)) {
            outcome = InProcessEtcdctl.run(command, environment(endpoint), stdin);
        } else {
            // Where the tests run in the background, a shell has them and their children ignore
            // SIGINT.
            command.addAll(0, List.of("env", "--default-signal=INT"));
            outcome = Exec.run(command, environment(endpoint), stdin);
        }
        return new Exec.Outcome(
                outcome.exit(),
                comparable(endpoint, outcome.out()),
                comparable(endpoint, Etcdctl.withoutInternals(outcome.err())));
    }

    private static Map<String, String> environment(String endpoint) {
        return Map.of("ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", "http://" + endpoint);
    }

    /** The real tool has a space too many before the first role for each role. */
    private static String comparable(String endpoint, String text) {
        return text.replaceAll("Roles: +", "Roles: ")
                .replace(endpoint, "ENDPOINT")
                .replaceAll("\"expiration\":\"[^\"]*\"", "\"expiration\":TIME")
                .replaceAll("(\"ttl\":|TTL: )[1-9]\\d*", "$1N");
    }

    /**
     * The real tool takes the last word for the key where no flag stands before the first, though
     * its manual has the key first; so ours is not compared with it.
     */
    @Test
    @Tag("C2-14")
    void execWatchRunsItsCommandForEachChange() {
        String endpoint = server("watched");
        Exec.Outcome set =
                run(Binaries.ownEtcdctl(), endpoint, List.of("set", "/watched/key", "one"), "");
        assertEquals(0, set.exit(), set::err);
        List<String> words =
                List.of(
                        "exec-watch",
                        "--after-index=3",
                        "--recursive",
                        "/watched",
                        "--",
                        "sh",
                        "-c",
                        "env | grep ^ETCD_WATCH | sort; kill -INT $PPID");
        Exec.Outcome watch = run(Binaries.ownEtcdctl(), endpoint, words, "");
        assertEquals(
                """
                ETCD_WATCH_ACTION=set
                ETCD_WATCH_KEY=/watched/key
                ETCD_WATCH_MODIFIED_INDEX=4
                ETCD_WATCH_VALUE=one
                """,
                watch.out());
        assertEquals(0, watch.exit(), watch::err);
    }
}
