package io.quorate.proxy.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.client.BidiStream;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.proxy.GrpcProxy;
import io.quorate.proxy.TestProxies;
import io.quorate.proxy.UpstreamMember;
import io.quorate.proxy.UpstreamMember.ClientListener;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Tests lease keep-alives through the proxy. */
@Timeout(120)
final class LeaseKeepAliveProxyTest {
    private static void renew(
            BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream, long leaseId) {
        stream.send(LeaseKeepAliveRequest.newBuilder().setID(leaseId).build());
    }

    @Test
    @Tag("GP-06")
    @Tag("SD-48")
    void clientsShareOneUpstreamStreamAcrossFailover() {
        try (UpstreamMember member = new UpstreamMember()) {
            assertKeepAlivesSurviveFailover(member, member.openListener(), member.openListener());
        }
    }

    private static void assertKeepAlivesSurviveFailover(
            UpstreamMember member, ClientListener firstListener, ClientListener secondListener) {
        try (GrpcProxy proxy = TestProxies.start(ClientConfig.of(firstListener.endpoint()));
                Client client = UpstreamMember.connectClient(proxy.address().text())) {
            List<BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> streams =
                    new ArrayList<>();
            List<Long> leaseIds = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                leaseIds.add(client.leases().grant(100 + i).getID());
                streams.add(client.open(LeaseGrpc.getLeaseKeepAliveMethod(), Duration.ZERO));
            }
            for (int round = 0; round < 3; round++) {
                for (int i = 0; i < 10; i++) {
                    renew(streams.get(i), leaseIds.get(i));
                    renew(streams.get(i), 4711);
                }
                for (int i = 0; i < 10; i++) {
                    LeaseKeepAliveResponse response = streams.get(i).next().orElseThrow();
                    assertEquals(leaseIds.get(i), response.getID());
                    assertEquals(100 + i, response.getTTL());
                    // An unknown or expired lease has a TTL of 0.
                    assertEquals(0, streams.get(i).next().orElseThrow().getTTL());
                }
                assertEquals(round == 0 ? 1 : 2, member.startedRpcCount("LeaseKeepAlive"));
                if (round == 0) {
                    proxy.setEndpoints(List.of(secondListener.endpoint()));
                    firstListener.close();
                }
            }
            streams.getFirst().halfClose();
            assertEquals(Optional.empty(), streams.getFirst().next());
            streams.forEach(BidiStream::close);
        }
    }
}
