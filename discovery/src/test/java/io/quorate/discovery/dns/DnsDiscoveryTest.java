package io.quorate.discovery.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.discovery.tck.DiscoveryContract;
import io.quorate.spi.discovery.tck.TestDiscoveryEnv;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

class DnsDiscoveryTest extends DiscoveryContract {
    private static final String TLS_SRV_NAME = "_etcd-server-ssl._tcp.example.com";
    private static final String PLAINTEXT_SRV_NAME = "_etcd-server._tcp.example.com";

    private FakeNameServer nameServer;

    @BeforeEach
    void startNameServer() throws IOException {
        nameServer = new FakeNameServer(Map.of());
    }

    @AfterEach
    void stopNameServer() {
        nameServer.close();
    }

    @Override
    protected DiscoveryProvider provider() {
        return new DnsDiscoveryProvider();
    }

    @Override
    protected boolean resolvesMemberNames() {
        return false;
    }

    /** SRV discovery supports one URL per member. */
    @Override
    protected Map<String, List<String>> members() {
        Map<String, List<String>> members = new TreeMap<>(super.members());
        members.replaceAll((name, urls) -> List.of(urls.getFirst()));
        return members;
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        Map<String, List<Service>> records = new TreeMap<>();
        for (List<String> urls : members.values()) {
            URI url = URI.create(urls.getFirst());
            records.computeIfAbsent(
                            url.getScheme().equals("https") ? TLS_SRV_NAME : PLAINTEXT_SRV_NAME,
                            name -> new ArrayList<>())
                    .add(new Service(0, 0, url.getPort(), url.getHost()));
        }
        records.forEach((name, targets) -> nameServer.serve(name, targets.toArray(Service[]::new)));
        return settings();
    }

    @Override
    protected boolean startOutage() {
        nameServer.close();
        return true;
    }

    private Map<String, String> settings() {
        return Map.of("srv", "example.com", "name-server", nameServer.url());
    }

    /** The result must not depend on host names or on the order of the records. */
    @Test
    @Tag("DN-04")
    void memberIdentifiesItselfByAddress() {
        nameServer
                .addHost("a.example.com", "10.0.0.1")
                .addHost("b.example.com", "10.0.0.9", "10.0.0.2")
                .addHost("host-of-b.example.com", "10.0.0.2", "10.0.0.8");
        Service a = new Service(0, 0, 2380, "a.example.com");
        Service b = new Service(0, 0, 2380, "b.example.com");
        Service unresolvableTarget = new Service(0, 0, 2380, "c.example.com");
        nameServer.serve(PLAINTEXT_SRV_NAME, a, b, unresolvableTarget);
        InitialCluster clusterSeenByB = discover("http://host-of-b.example.com:2380");
        nameServer.serve(PLAINTEXT_SRV_NAME, unresolvableTarget, b, a);
        InitialCluster clusterSeenByA = discover("http://10.0.0.1:2380");
        assertEquals(
                "0=http://a.example.com:2380,1=http://b.example.com:2380,2=http://c.example.com:2380",
                clusterSeenByB.toString());
        assertEquals(clusterSeenByB.peerUrls(), clusterSeenByA.peerUrls());
        assertEquals("1", clusterSeenByB.localName());
        assertEquals("0", clusterSeenByA.localName());
    }

    @ParameterizedTest
    @Tag("DN-01")
    @Tag("DN-03")
    @CsvSource({"'', ''", "blue, -blue"})
    void tlsAndPlaintextRecordsAreJoined(String srvName, String suffix) {
        nameServer
                .addHost("a.example.com", "10.0.0.1")
                .addHost("b.example.com", "10.0.0.2")
                .serve(
                        "_etcd-server" + suffix + "._tcp.example.com",
                        new Service(0, 0, 2380, "a.example.com"))
                .serve(
                        "_etcd-server-ssl" + suffix + "._tcp.example.com",
                        new Service(0, 0, 2380, "b.example.com"));
        Map<String, String> settings = new TreeMap<>(settings());
        settings.put("srv-name", srvName);
        TestDiscoveryEnv env =
                TestDiscoveryEnv.of("q", List.of("http://10.0.0.1:2380"), provider(), settings);
        assertEquals(
                "0=http://a.example.com:2380,1=https://b.example.com:2380",
                provider().discover(env).toString());
    }

    @Test
    @Tag("DN-05")
    void failsIfLocalMemberIsMissingOrAmbiguous() {
        nameServer.addHost("a.example.com", "10.0.0.1").addHost("alias.example.com", "10.0.0.1");
        nameServer.serve(PLAINTEXT_SRV_NAME, new Service(0, 0, 2380, "a.example.com"));
        assertEquals(
                "cannot find local etcd member \"q\" in SRV records; none of"
                        + " [http://a.example.com:2380] resolves to http://10.0.0.1:7001",
                discoveryErrorMessage("http://10.0.0.1:7001"));
        assertTrue(discoveryErrorMessage("https://10.0.0.1:2380").contains("has scheme mismatch"));
        nameServer.serve(
                PLAINTEXT_SRV_NAME,
                new Service(0, 0, 2380, "a.example.com"),
                new Service(0, 0, 2380, "alias.example.com"));
        assertTrue(discoveryErrorMessage("http://10.0.0.1:2380").endsWith("keep only one of them"));
    }

    /** A typo in the domain must fail startup immediately. */
    @Test
    void failsIfDomainHasNoRecords() {
        assertEquals(
                "dns lookup errors: lookup _etcd-server-ssl._tcp.example.com: no such host and"
                        + " lookup _etcd-server._tcp.example.com: no such host",
                discoveryErrorMessage("http://10.0.0.1:2380"));
    }

    /**
     * At first the name server is down. Then it has the SRV record, and finally also the host's
     * address.
     */
    @Test
    void retriesUntilNameServerIsReady() throws IOException {
        nameServer.serve(PLAINTEXT_SRV_NAME, new Service(0, 0, 2380, "a.example.com"));
        int port = nameServer.port();
        Map<String, String> settings = settings();
        nameServer.close();
        List<Runnable> stepsBetweenRetries =
                new ArrayList<>(
                        List.of(
                                () -> nameServer = restartNameServer(port),
                                () -> nameServer.addHost("a.example.com", "10.0.0.1")));
        AtomicLong nowNanos = new AtomicLong();
        DnsRetryLoop.Clock clock =
                new DnsRetryLoop.Clock() {
                    @Override
                    public long nanoTime() {
                        return nowNanos.get();
                    }

                    @Override
                    public void sleep(Duration duration) {
                        nowNanos.addAndGet(duration.toNanos());
                        if (!stepsBetweenRetries.isEmpty()) stepsBetweenRetries.removeFirst().run();
                    }
                };
        var retryingProvider = new DnsDiscoveryProvider(clock);
        TestDiscoveryEnv env =
                TestDiscoveryEnv.of(
                        "q", List.of("http://10.0.0.1:2380"), retryingProvider, settings);
        assertEquals("0", retryingProvider.discover(env).localName());
        assertEquals(2, Duration.ofNanos(nowNanos.get()).toSeconds());

        nameServer.close();
        assertThrows(DiscoveryException.class, () -> retryingProvider.discover(env));
        assertEquals(32, Duration.ofNanos(nowNanos.get()).toSeconds());
    }

    private static FakeNameServer restartNameServer(int port) {
        try {
            return new FakeNameServer(
                    port,
                    Map.of(PLAINTEXT_SRV_NAME, List.of(new Service(0, 0, 2380, "a.example.com"))));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private InitialCluster discover(String peerUrl) {
        return provider()
                .discover(TestDiscoveryEnv.of("q", List.of(peerUrl), provider(), settings()));
    }

    private String discoveryErrorMessage(String peerUrl) {
        return assertThrows(DiscoveryException.class, () -> discover(peerUrl)).getMessage();
    }
}
