package io.quorate.engine.server;

import static io.quorate.engine.server.LiveMember.httpGet;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.engine.node.config.ServerVersion;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Tests the first of three members while it waits for a quorum: monitoring must show it as alive.
 */
@Tag("ci")
final class MemberWithoutQuorumIT extends ClusterTestBase {
    @Test
    @Tag("HT-22")
    @Tag("FL-81")
    void metricsAndHealthAreServedWhileRequestsWait() throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        MemberUrl metricsUrl = MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
        LiveMember first = start(config("a", "a", false).with(LISTEN_METRICS_URLS, metricsUrl));
        Future<PutResponse> pendingPut = startPut(first);

        assertTrue(httpGet(metricsUrl, "/metrics").contains("etcd_server_has_leader 0"));
        assertEquals("ok\n", httpGet(metricsUrl, "/livez"));
        assertEquals(503, httpStatus(metricsUrl, "/health"));
        assertFalse(pendingPut.isDone());

        // With all three connected, the election does not wait for the full timeout.
        for (String name : List.of("b", "c")) start(config(name, name, false));
        assertEquals(2, pendingPut.get(60, TimeUnit.SECONDS).getHeader().getRevision());
    }

    @Test
    @Tag("HT-02")
    void clusterVersionIsNotDecided() throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        start(config("a", "a", false));
        assertEquals(
                "{\"etcdserver\":\"%s\",\"etcdcluster\":\"not_decided\",\"storage\":\"unknown\"}"
                        .formatted(ServerVersion.ETCD),
                httpGet(peerUrlsByName.get("a"), "/version"));
    }

    @Test
    void waitingRequestsFailWhenMemberStops() throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        LiveMember first = start(config("a", "a", false));
        Future<PutResponse> pendingPut = startPut(first);
        first.server.close();
        assertThrows(ExecutionException.class, () -> pendingPut.get(60, TimeUnit.SECONDS));
    }

    private Future<PutResponse> startPut(LiveMember server) {
        return KVGrpc.newFutureStub(server.channel)
                .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build());
    }

    private static int httpStatus(MemberUrl url, String path) throws IOException {
        return ((HttpURLConnection) URI.create(url.text() + path).toURL().openConnection())
                .getResponseCode();
    }
}
