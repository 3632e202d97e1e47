package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** Tests the v2 members and statistics APIs in a cluster with one voter and one learner. */
@Tag("ci")
final class V2MembersIT extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @AutoClose private final HttpClient client = new HttpClient(TlsLayer.DEFAULT, TIMEOUT, 1);
    private LiveMember leader;
    private String learnerId;

    @BeforeEach
    void startCluster() throws Exception {
        leader = bootstrap("a").getFirst();
        retryChange(() -> addLearner(leader, "http://127.0.0.1:1"));
        learnerId = Long.toHexString(memberWithPeerUrl("http://127.0.0.1:1", leader).getID());
    }

    @Test
    @Tag("VM-01")
    @Tag("VM-07")
    @Tag("VM-08")
    void memberIsUpdatedAndRemoved() throws Exception {
        String path = "/v2/members/" + learnerId;
        String body = "{\"peerURLs\":[\"%s\"]}";
        assertEquals(
                409, send("PUT", path, body.formatted(peerUrlsByName.get("a").text())).status());
        assertEquals(204, send("PUT", path, body.formatted("http://127.0.0.1:2")).status());
        Response list = send("GET", "/v2/members", "");
        String learner =
                "{\"id\":\"%s\",\"name\":\"\",\"peerURLs\":[\"http://127.0.0.1:2\"],\"clientURLs\":[]}";
        assertTrue(list.text().contains(learner.formatted(learnerId)), list::text);
        assertEquals(
                Optional.of(Long.toHexString(leader.node().cluster().clusterId())),
                list.header("X-Etcd-Cluster-Id"));

        assertEquals(204, send("DELETE", path, "").status());
        assertEquals(1, members(leader).size());
        Response repeated = send("DELETE", path, "");
        assertEquals(410, repeated.status());
        assertEquals(
                "{\"message\":\"Member permanently removed: " + learnerId + "\"}", repeated.text());
    }

    @Test
    @Tag("VM-13")
    void leaderStatsListEachFollower() throws Exception {
        assertEquals(
                """
                {"leader":"%x","followers":{"%s":{"latency":{"current":0.0,"average":0.0,\
                "standardDeviation":0.0,"minimum":0.0,"maximum":0.0},\
                "counts":{"fail":N,"success":0}}}}\
                """
                        .formatted(leader.id(), learnerId),
                send("GET", "/v2/stats/leader", "").text().replaceFirst("(?<=\"fail\":)\\d+", "N"));
    }

    private Response send(String method, String path, String body) throws Exception {
        return client.send(
                leader.clientUrl(),
                Request.of(method, path, TIMEOUT)
                        .withBody("application/json", body.getBytes(StandardCharsets.UTF_8)));
    }
}
