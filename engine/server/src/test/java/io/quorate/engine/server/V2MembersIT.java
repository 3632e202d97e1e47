package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Optional;

/** Tests the v2 members and statistics APIs in a cluster with one voter and one learner. */
@Tag("ci")
final class V2MembersIT extends ClusterTestBase {
    @AutoClose private final HttpClient client = HttpClient.newHttpClient();
    private EtcdServer leader;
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
                409,
                send("PUT", path, body.formatted(peerUrlsByName.get("a").text())).statusCode());
        assertEquals(204, send("PUT", path, body.formatted("http://127.0.0.1:2")).statusCode());
        HttpResponse<String> list = send("GET", "/v2/members", "");
        String learner =
                "{\"id\":\"%s\",\"name\":\"\",\"peerURLs\":[\"http://127.0.0.1:2\"],\"clientURLs\":[]}";
        assertTrue(list.body().contains(learner.formatted(learnerId)), list::body);
        assertEquals(
                Optional.of(Long.toHexString(leader.node().cluster().clusterId())),
                list.headers().firstValue("X-Etcd-Cluster-Id"));

        assertEquals(204, send("DELETE", path, "").statusCode());
        assertEquals(1, members(leader).size());
        HttpResponse<String> repeated = send("DELETE", path, "");
        assertEquals(410, repeated.statusCode());
        assertEquals(
                "{\"message\":\"Member permanently removed: " + learnerId + "\"}", repeated.body());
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
                        .formatted(leader.node().cluster().memberId(), learnerId),
                send("GET", "/v2/stats/leader", "").body().replaceFirst("(?<=\"fail\":)\\d+", "N"));
    }

    private HttpResponse<String> send(String method, String path, String body) throws Exception {
        return client.send(
                HttpRequest.newBuilder(URI.create(leader.clientUrls().getFirst().text() + path))
                        .header("Content-Type", "application/json")
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }
}
