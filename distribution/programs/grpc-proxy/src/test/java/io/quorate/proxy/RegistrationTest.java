package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.Member;
import io.quorate.proxy.UpstreamMember.ClientListener;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.InetAddress;
import java.util.List;

/** Tests proxy discovery through MemberList. */
@Timeout(120)
final class RegistrationTest {
    private static List<String> memberClientUrls(Client client) {
        return client.cluster().list(true).getMembersList().stream()
                .flatMap(member -> member.getClientURLsList().stream())
                .toList();
    }

    @Test
    @Tag("GP-09")
    @Tag("SD-60")
    @Tag("GP-10")
    void memberListReturnsRegisteredProxiesOnly() throws Exception {
        try (UpstreamMember member = new UpstreamMember();
                ClientListener listener = member.openListener();
                Client directClient = UpstreamMember.connectClient(listener.endpoint());
                GrpcProxy firstProxy =
                        TestProxies.startRegistered("one:1", ClientConfig.of(listener.endpoint()));
                Client client = UpstreamMember.connectClient(firstProxy.address().text())) {
            try (GrpcProxy secondProxy =
                    TestProxies.startRegistered("two:2", ClientConfig.of(listener.endpoint()))) {
                Wait.until(() -> memberClientUrls(client).size() == 2);
                assertEquals(List.of("one:1", "two:2"), memberClientUrls(client));
                assertNotEquals(firstProxy.address().port(), secondProxy.address().port());
            }
            // The closed proxy has deregistered; etcd's proxy stays listed until its lease expires.
            assertEquals(List.of("one:1"), memberClientUrls(client));
            String host = InetAddress.getLocalHost().getHostName();
            Member remainingProxy = client.cluster().list(true).getMembers(0);
            assertEquals(host, remainingProxy.getName());
            assertEquals(0, remainingProxy.getID());
            assertEquals(
                    "{\"Op\":0,\"Addr\":\"one:1\",\"Metadata\":\"{\\\"name\\\":\\\""
                            + host
                            + "\\\"}\"}",
                    directClient.kv().get("proxies/one:1").orElseThrow().getValue().toStringUtf8());
        }
    }
}
