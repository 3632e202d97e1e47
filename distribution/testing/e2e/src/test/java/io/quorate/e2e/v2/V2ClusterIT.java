package io.quorate.e2e.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Tests the v2 API on a follower and with client certificates, using curl. */
@Tag("ci")
final class V2ClusterIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("V2-55")
    @Tag("VM-14")
    void followerAcceptsWritesAndRejectsLeaderStats() {
        Cluster cluster =
                new Cluster(members, Binaries.quorate()).withMember("a").withMember("b").start();
        // Retry, because the leader may change at any time.
        cluster.await(() -> {
            String followerUrl = cluster.anyMemberExcept(cluster.awaitLeader()).endpoint();
            return curl(followerUrl + "/v2/keys/q", "-d", "value=1").endsWith(" 201")
                    && curl(followerUrl + "/v2/stats/leader")
                            .equals("{\"message\":\"not current leader\"} 403");
        });
    }

    @Test
    @Tag("VA-12")
    void certificateCommonNameAuthenticatesUser() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("root");
        certificates.issue("other");
        Member member =
                members.create("m1", Binaries.quorate(), "--peer-auto-tls", "--client-cert-auth")
                        .addFlags(
                                "--cert-file=" + certificates.certificate("other"),
                                "--key-file=" + certificates.key("other"))
                        .addFlags("--trusted-ca-file=" + certificates.ca())
                        .withTls();
        member.start();
        String baseUrl = member.endpoint() + "/v2";
        assertEquals(
                201,
                putAs(
                        certificates,
                        "root",
                        baseUrl + "/auth/users/root",
                        "{\"user\":\"root\",\"password\":\"p\"}"));
        assertEquals(200, putAs(certificates, "root", baseUrl + "/auth/enable", ""));
        for (String key : List.of("/keys/plain", "/keys/with%20escape")) {
            assertEquals(401, putAs(certificates, "other", baseUrl + key, "value=1"));
            assertEquals(201, putAs(certificates, "root", baseUrl + key, "value=1"));
        }
    }

    /** Sends a PUT and returns the status code. */
    private static int putAs(Certificates certificates, String user, String url, String body) {
        String response =
                curl(
                        url,
                        "-XPUT",
                        "-d",
                        body,
                        "--cacert",
                        certificates.ca(),
                        "--cert",
                        certificates.certificate(user),
                        "--key",
                        certificates.key(user));
        return Integer.parseInt(response.substring(response.lastIndexOf(' ') + 1));
    }

    /** Returns the response body, a space and the status code. */
    private static String curl(String... args) {
        List<String> command =
                new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "-w", " %{http_code}"));
        command.addAll(List.of(args));
        return Exec.run(command, Map.of(), "").output();
    }
}
