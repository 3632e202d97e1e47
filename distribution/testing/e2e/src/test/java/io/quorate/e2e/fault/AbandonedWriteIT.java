package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.PeerNetwork;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;

/** Checks that a write over HTTP/1.1 is not resubmitted after its client has disconnected. */
@Tag("ci")
final class AbandonedWriteIT {
    private static final String PENDING = "etcd_server_proposals_pending";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void writesThatAnIsolatedLeaderHasLostAreDropped() throws IOException {
        try (var network = new PeerNetwork()) {
            List<String> names = List.of("a", "b", "c");
            Cluster cluster = new Cluster(members, Binaries.quorate());
            for (String name : names) {
                network.add(cluster.withMember(name, "--enable-v2").member(name));
            }
            Member first = cluster.start().awaitLeader();
            assertEquals(201, status(first, "PUT /v2/auth/roles/kept", "{\"role\":\"kept\"}"));

            Member leader = cluster.awaitLeader();
            network.isolate(leader);
            try (var _ = send(leader, "POST /v3/kv/put", "{\"key\":\"a2V5\",\"value\":\"b2xk\"}");
                    var _ = send(leader, "PUT /v2/keys/key?value=old", "");
                    var _ = send(leader, "DELETE /v2/auth/roles/kept", "")) {
                cluster.await(() -> leader.metric(PENDING) >= 3);
            }
            cluster.putAt(cluster.anyMemberExcept(leader), "key", "new");
            network.heal();
            cluster.await(() -> leader.metric(PENDING) == 0);

            assertEquals("new", cluster.get(leader, "key"));
            assertEquals(404, status(leader, "GET /v2/keys/key", ""));
            assertEquals(200, status(leader, "GET /v2/auth/roles/kept", ""));
        }
    }

    private static int status(Member member, String target, String body) throws IOException {
        try (Socket socket = send(member, target, body)) {
            byte[] start = socket.getInputStream().readNBytes("HTTP/1.1 200".length());
            return Integer.parseInt(new String(start, US_ASCII).substring("HTTP/1.1 ".length()));
        }
    }

    private static Socket send(Member member, String target, String body) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), member.clientPort());
        String request =
                "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(target, body.length(), body);
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        return socket;
    }
}
