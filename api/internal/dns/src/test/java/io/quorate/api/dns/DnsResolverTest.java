package io.quorate.api.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import quorate.shaded.org.xbill.DNS.Name;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;

@Timeout(60)
class DnsResolverTest {
    private static final int NOERROR = 0;
    private static final int SERVFAIL = 2;
    private static final int REFUSED = 5;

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
                                () -> resolver.lookupServices("etcd-client", "", "example.com"))
                        .isTemporary());
    }

    @Test
    void truncatedAnswerWithoutTcpIsATemporaryFailure() {
        nameServer
                .serve("_etcd-server._tcp.example.com", target("a"), target("b"))
                .truncateResponses();

        var failure = assertThrows(DnsException.class, () -> members(resolver, "example.com"));

        assertTrue(failure.isTemporary());
        assertTrue(failure.getMessage().contains("over UDP and TCP"), failure::toString);
    }

    @ParameterizedTest
    @CsvSource({"etcd, 5, first.", "etcd, 2, absolute.", "etcd., 5, absolute.", "db, 2, second."})
    void searchesDomainsAsResolvConfSpecifies(String domain, int ndots, String expected)
            throws Exception {
        nameServer
                .serve("_etcd-server._tcp.etcd", target("absolute"))
                .serve("_etcd-server._tcp.etcd.one", target("first"))
                .serve("_etcd-server-ssl._tcp.etcd.two", target("another-cluster"))
                .fail("_etcd-server._tcp.db.one", SERVFAIL)
                .serve("_etcd-server._tcp.db.two", target("second"));
        var searchList = List.of(Name.fromString("one."), Name.fromString("two."));
        var servers = new NameServers(List.of(address(nameServer)), searchList, ndots);

        assertEquals(List.of(expected), members(new DnsResolver(Optional.of(servers)), domain));
    }

    @Test
    void refusedNameIsAbsentButAFailedOneIsUnknown() throws Exception {
        nameServer.serve("_etcd-server._tcp.example.com", target("a"));

        nameServer.fail("_etcd-server-ssl._tcp.example.com", REFUSED);
        assertEquals(List.of("a."), members(resolver, "example.com"));

        nameServer.fail("_etcd-server-ssl._tcp.example.com", SERVFAIL);
        assertTrue(
                assertThrows(DnsException.class, () -> members(resolver, "example.com"))
                        .isTemporary());
        assertEquals(1, resolver.lookupServices("etcd-server", "", "example.com").size());
    }

    @ParameterizedTest
    @ValueSource(ints = {SERVFAIL, REFUSED})
    void asksTheNextServerAfterAnError(int code) throws Exception {
        String name = "_etcd-server._tcp.example.com";
        try (var second = new FakeNameServer(Map.of(name, List.of(target("a"))))) {
            nameServer.fail(name, code);
            var servers =
                    new NameServers(List.of(address(nameServer), address(second)), List.of(), 1);

            assertEquals(
                    List.of("a."), members(new DnsResolver(Optional.of(servers)), "example.com"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, a.",
        "true, false, no such host",
        "false, true, no such host",
    })
    void emptyAnswerIsFinalOnlyIfItsServerKnowsOrRecurses(
            boolean authoritative, boolean recursive, String expected) throws Exception {
        String name = "_etcd-server._tcp.example.com";
        try (var second = new FakeNameServer(Map.of(name, List.of(target("a"))))) {
            nameServer.actAs(authoritative, recursive).fail(name, NOERROR);
            var servers =
                    new NameServers(List.of(address(nameServer), address(second)), List.of(), 1);
            String outcome;
            try {
                outcome = members(new DnsResolver(Optional.of(servers)), "example.com").getFirst();
            } catch (DnsException e) {
                outcome = e.getMessage();
            }

            assertTrue(outcome.endsWith(expected), outcome);
        }
    }

    @Test
    void referralWithoutAnotherServerCountsAsARefusal() throws Exception {
        nameServer.actAs(false, false).fail("_etcd-server-ssl._tcp.example.com", NOERROR);
        DnsException failure =
                assertThrows(DnsException.class, () -> members(resolver, "example.com"));
        assertTrue(failure.getMessage().contains("does not recurse"), failure::getMessage);

        nameServer.serve("_etcd-server._tcp.example.com", target("a"));
        assertEquals(List.of("a."), members(resolver, "example.com"));
    }

    @Test
    void rootTargetIsNoMember() throws Exception {
        nameServer
                .serve("_etcd-server-ssl._tcp.example.com", target("."))
                .serve("_etcd-server._tcp.example.com", target("a"));

        assertEquals(List.of("a."), members(resolver, "example.com"));
    }

    @Test
    void invalidInputIsRejected() {
        assertFalse(
                assertThrows(DnsException.class, () -> members(resolver, "a..b")).isTemporary());
        assertTrue(
                assertThrows(DnsException.class, () -> members(resolver, "a.b "))
                        .getMessage()
                        .endsWith("white space"));
        for (String url :
                List.of("127.0.0.1:53", "http://a", "dns://", "dns://a:99999", "dns://a,dns://b")) {
            assertThrows(InvalidValueException.class, () -> DnsResolver.forServer(url), url);
        }
    }

    @Test
    void lookupLeavesNoThread() throws Exception {
        nameServer.serve("_etcd-server._tcp.example.com", target("a"));
        members(resolver, "example.com");

        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            assertFalse(thread.getName().contains("dnsjava"), thread::getName);
        }
    }

    private static Service target(String host) {
        return new Service(0, 0, 2380, host);
    }

    private static InetSocketAddress address(FakeNameServer server) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
    }

    private static List<String> members(DnsResolver resolver, String domain) throws DnsException {
        return resolver.lookupAllServices("etcd-server", "", domain).stream()
                .map(SrvRecord::host)
                .toList();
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
