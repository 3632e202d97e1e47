package io.quorate.api.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;

@Timeout(60)
class DnsResolverTest {
    private FakeNameServer nameServer;
    private DnsResolver resolver;

    @BeforeEach
    void startNameServer() throws IOException {
        nameServer = new FakeNameServer(Map.of());
        resolver = DnsResolver.forServer(nameServer.url());
    }

    @AfterEach
    void stopNameServer() {
        nameServer.close();
    }

    @Test
    @Tag("DN-02")
    @Tag("SD-18")
    void ordersRecordsByTlsThenPriorityAndWeight() throws Exception {
        nameServer
                .serve(
                        "_etcd-client-ssl._tcp.example.com",
                        new Service(9, 0, 1, "safe.example.com"))
                .serve(
                        "_etcd-client._tcp.example.com",
                        new Service(20, 0, 2, "last.example.com"),
                        new Service(10, 1, 3, "second.example.com"),
                        new Service(10, 5, 4, "first.example.com"));
        assertEquals(
                List.of(
                        "https://safe.example.com:1",
                        "http://first.example.com:4",
                        "http://second.example.com:3",
                        "http://last.example.com:2"),
                resolver.lookupServices("etcd-client", "", "example.com").stream()
                        .map(srvRecord ->
                                srvRecord.scheme()
                                        + "://"
                                        + srvRecord.hostName()
                                        + ":"
                                        + srvRecord.port())
                        .toList());
    }

    @Test
    @Tag("DN-03")
    @Tag("SD-19")
    void nameSuffixSelectsCluster() throws Exception {
        nameServer
                .serve(
                        "_etcd-server-ssl-blue._tcp.example.com",
                        new Service(0, 0, 1, "b.example.com"))
                .serve("_etcd-server-ssl._tcp.example.com", new Service(0, 0, 1, "a.example.com"));
        assertEquals(
                "b.example.com.",
                resolver.lookupServices("etcd-server", "blue", "example.com").getFirst().host());
    }

    @Test
    void unknownNameIsPermanentAndUnreachableServerIsTemporary() {
        nameServer.addHost("known.example.com", "10.0.0.1");
        DnsException failure =
                assertThrows(
                        DnsException.class,
                        () -> resolver.lookupServices("etcd-client", "", "example.com"));
        assertEquals(
                "dns lookup errors: lookup _etcd-client-ssl._tcp.example.com: no such host and"
                        + " lookup _etcd-client._tcp.example.com: no such host",
                failure.getMessage());
        assertFalse(failure.isTemporary());
        nameServer.close();
        assertTrue(
                assertThrows(
                                DnsException.class,
                                () ->
                                        resolver.lookupServices(
                                                false, "etcd-client", "", "example.com"))
                        .isTemporary());
    }

    @Test
    void returnsAllAddressesOfHost() throws Exception {
        nameServer.addHost("a.example.com", "10.0.0.2", "10.0.0.1");
        assertEquals(
                List.of(InetAddress.ofLiteral("10.0.0.2"), InetAddress.ofLiteral("10.0.0.1")),
                resolver.lookupAddresses("a.example.com"));
        assertEquals(List.of(InetAddress.ofLiteral("::1")), resolver.lookupAddresses("::1"));
        assertThrows(DnsException.class, () -> resolver.lookupAddresses("b.example.com"));
        assertTrue(
                DnsResolver.SYSTEM
                        .lookupAddresses("localhost")
                        .contains(InetAddress.ofLiteral("127.0.0.1")));
    }
}
