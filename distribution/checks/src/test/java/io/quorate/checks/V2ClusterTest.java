package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What the v2 API does at a follower, and for clients with certificates; asked by curl. */
@Timeout(300)
final class V2ClusterTest {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("V2-55")
    @Tag("VM-14")
    void aFollowerWritesWithoutARedirectAndHasNoStatisticsOfALeader() {
        Cluster cluster = new Cluster(members, Binaries.ours()).with("a").with("b").start();
        // The leader may change at any time.
        cluster.until(() -> {
            String follower = cluster.other(cluster.leader()).endpoint();
            return curl(follower + "/v2/keys/q", "-d", "value=1").endsWith(" 201")
                    && curl(follower + "/v2/stats/leader")
                            .equals("{\"message\":\"not current leader\"} 403");
        });
    }

    @Test
    @Tag("VA-12")
    void theNameInACertificateIsTheUser() throws Exception {
        Certificates keys = new Certificates(members.folder("keys"));
        keys.issue("root");
        keys.issue("other");
        Member member =
                members.create("m1", Binaries.ours(), "--peer-auto-tls", "--client-cert-auth")
                        .also(
                                "--cert-file=" + keys.certificate("other"),
                                "--key-file=" + keys.key("other"))
                        .also("--trusted-ca-file=" + keys.ca())
                        .secure();
        member.start();
        String api = member.endpoint() + "/v2";
        assertEquals(
                201,
                put(
                        keys,
                        "root",
                        api + "/auth/users/root",
                        "{\"user\":\"root\",\"password\":\"p\"}"));
        assertEquals(200, put(keys, "root", api + "/auth/enable", ""));
        for (String key : List.of("/keys/plain", "/keys/with%20escape")) {
            assertEquals(401, put(keys, "other", api + key, "value=1"));
            assertEquals(201, put(keys, "root", api + key, "value=1"));
        }
    }

    /** The status of the answer. */
    private static int put(Certificates keys, String user, String url, String body) {
        String answer =
                curl(
                        url,
                        "-XPUT",
                        "-d",
                        body,
                        "--cacert",
                        keys.ca(),
                        "--cert",
                        keys.certificate(user),
                        "--key",
                        keys.key(user));
        return Integer.parseInt(answer.substring(answer.lastIndexOf(' ') + 1));
    }

    /** The body, a blank, and the status. */
    private static String curl(String... words) {
        List<String> command =
                new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "-w", " %{http_code}"));
        command.addAll(List.of(words));
        Exec.Outcome outcome = Exec.run(command, Map.of(), "");
        assertEquals(0, outcome.exit(), outcome::err);
        return outcome.out();
    }
}
