package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.server.ClusterTestBase;
import io.quorate.engine.server.LiveMember;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Tests clusters whose members prefer different transports. */
@Tag("ci")
final class TransportChangeIT extends ClusterTestBase {
    private static final long UNKNOWN_MEMBER_ID = 0xabc;

    private final Map<String, LiveMember> servers = new TreeMap<>();

    /** Each write needs the member that has just been changed, because the next one is down. */
    @Test
    void quorumSurvivesRollingChanges() throws Exception {
        shortTimeouts = true; // a stopping leader may fail to transfer its leadership
        startCluster("tcp", "tcp", "tcp");
        for (String target : List.of("http2", "rafthttp", "tcp")) {
            for (String name : List.of("a", "b", "c")) {
                servers.remove(name).close();
                String value = target + " on " + name;
                put(servers.values().iterator().next(), "key", value);
                start(name, target).awaitReady();
                assertEquals(value, get(servers.get(name), "key"));
            }
        }

        for (LiveMember server : servers.values()) Wait.until(() -> fallbackPeers(server) == 0);
        assertEquals(503, requestStream("c", servers.get("a").id()));
        put(servers.get("a"), "key", "done");
        assertEquals("done", get(servers.get("c"), "key"));
    }

    @Test
    void fallbackIsUsedOnlyForPeersWithAnotherTransport() throws Exception {
        startCluster("tcp", "tcp", "http2");
        LiveMember a = servers.get("a");
        LiveMember c = servers.get("c");
        Wait.until(() -> fallbackPeers(a) == 1 && fallbackPeers(c) == 2);

        Wait.until(() -> requestStream("a", servers.get("b").id()) == 503);
        Wait.until(() -> requestStream("a", UNKNOWN_MEMBER_ID) == 503);
        Wait.until(() -> requestStream("a", c.id(), peerUrlsByName.get("c").text()) == 200);

        long removedId = c.id();
        servers.remove("c").close();
        retryChange(() -> removeMember(a, removedId));
        Wait.until(() -> fallbackPeers(a) == 0);
        assertEquals(410, requestStream("a", removedId));
    }

    /** Its leader may be a member that was added while this one was down. */
    @Test
    void memberWithoutLeaderAdmitsUnknownMember() throws Exception {
        reservePeerUrl("a");
        reservePeerUrl("b");
        start("a", "tcp");

        assertEquals(200, requestStream("a", UNKNOWN_MEMBER_ID));
    }

    private void startCluster(String first, String second, String third) throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        start("a", first);
        start("b", second);
        start("c", third);
        for (LiveMember server : servers.values()) server.awaitReady();
    }

    private LiveMember start(String name, String transportPlugin) {
        transport = transportPlugin;
        LiveMember server = start(config(name, name, false));
        servers.put(name, server);
        return server;
    }

    /**
     * Requests a stream in etcd's peer protocol. Returns the status of the response, or 0 if the
     * member closed the connection, as it may while it stops using the fallback for that peer.
     */
    private int requestStream(String name, long senderId) throws IOException {
        return requestStream(name, senderId, "http://127.0.0.1:1");
    }

    private int requestStream(String name, long senderId, String senderUrl) throws IOException {
        String request =
                """
                GET /raft/stream/message/%1$x HTTP/1.1\r
                X-Etcd-Cluster-ID: %2$x\r
                X-Server-From: %1$x\r
                X-Server-Version: 3.7.0\r
                X-PeerURLs: %3$s\r
                \r
                """
                        .formatted(
                                senderId,
                                servers.get(name).node().cluster().clusterId(),
                                senderUrl);
        try (var socket = new Socket("127.0.0.1", peerUrlsByName.get(name).port())) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            var in = new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII);
            String statusLine = new BufferedReader(in).readLine();
            return statusLine == null ? 0 : Integer.parseInt(statusLine.substring(9, 12));
        }
    }

    private static double fallbackPeers(LiveMember server) throws IOException {
        return server.metric("quorate_network_fallback_peers");
    }
}
