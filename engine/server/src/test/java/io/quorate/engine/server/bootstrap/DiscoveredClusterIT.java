package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.ClusteringSettings.STRICT_RECONFIG_CHECK;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.ConfigException;
import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.ClusterTestBase;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Tests bootstrapping a cluster whose members do not know each other's addresses in advance. */
@Tag("ci")
final class DiscoveredClusterIT extends ClusterTestBase {
    private static final Set<String> MEMBER_NAMES = new TreeSet<>(List.of("a", "b", "c"));

    /**
     * The DNS server rotates the SRV records with each response, and the records contain no member
     * names.
     */
    @Test
    @Tag("DN-04")
    @Tag("DN-08")
    void bootstrapsFromSrvRecords() throws Exception {
        List<Service> records = new ArrayList<>();
        for (String name : MEMBER_NAMES) {
            records.add(new Service(0, 0, reservePeerUrl(name).port(), "localhost"));
        }
        String srvName = "_etcd-server._tcp.example.com";
        try (FakeNameServer nameServer = new FakeNameServer(Map.of())) {
            nameServer.addHost("localhost", "127.0.0.1");
            Map<String, String> settings =
                    Map.of("srv", "example.com", "name-server", nameServer.url());
            nameServer.serve(srvName, records.toArray(Service[]::new)).rotateRecords();
            Bootstrap bootstrap = new Bootstrap("dns", settings, "srv-token");
            List<LiveMember> servers = startAll(bootstrap);
            assertOneCluster(servers);
            assertEquals(
                    MemberIds.memberId(
                            List.of(
                                    peerUrlsByName
                                            .get("a")
                                            .text()
                                            .replace("127.0.0.1", "localhost")),
                            "srv-token"),
                    servers.getFirst().id());

            // With the state "existing", the records are those of the cluster to join.
            int port = reservePeerUrl("d").port();
            String url = "http://localhost:" + port;
            retryChange(() -> addMember(servers.getFirst(), url));
            records.add(new Service(0, 0, port, "localhost"));
            nameServer.serve(srvName, records.toArray(Service[]::new));
            LiveMember joinedMember =
                    start(
                                    config("d", bootstrap)
                                            .with(INITIAL_CLUSTER_STATE, "existing")
                                            .with(INITIAL_ADVERTISE_PEER_URLS, url))
                            .awaitReady();
            assertEquals("value", get(joinedMember, "key"));
        }
    }

    @Test
    @Tag("FL-37")
    @Tag("FL-38")
    @Tag("D3-04")
    void bootstrapsFromDiscoveryToken() throws Exception {
        LiveMember discoveryService = bootstrap("service").getFirst();
        String endpoint = discoveryService.clientUrl().text();
        try (Client client = Client.connect(ClientConfig.of(endpoint))) {
            client.kv().put("/_etcd/registry/t/_config/size", "3");
        }
        for (String name : MEMBER_NAMES) reservePeerUrl(name);
        Map<String, String> settings = Map.of("token", "t", "endpoints", endpoint);
        Bootstrap bootstrap = new Bootstrap("token", settings, "unused");
        List<LiveMember> servers = startAll(bootstrap);
        assertOneCluster(servers);

        reservePeerUrl("d");
        ServerConfig extraMemberConfig = config("d", bootstrap);
        String message =
                assertThrows(ConfigException.class, () -> start(extraMemberConfig)).getMessage();
        assertTrue(message.contains("(discovery: cluster is full)"), message);

        // A member with data restarts without the discovery service.
        discoveryService.close();
        servers.getFirst().close();
        LiveMember restartedMember = start(config("a", bootstrap)).awaitReady();
        assertEquals("value", get(restartedMember, "key"));
    }

    /**
     * Starts all members concurrently, because each start blocks until the others have registered.
     */
    private List<LiveMember> startAll(Bootstrap bootstrap) throws Exception {
        List<CompletableFuture<LiveMember>> startFutures = new ArrayList<>();
        for (String name : MEMBER_NAMES) {
            ServerConfig config = config(name, bootstrap);
            startFutures.add(
                    CompletableFuture.supplyAsync(
                            () -> LiveMember.start(config),
                            task -> Thread.ofPlatform().name("start-" + name).start(task)));
        }
        List<LiveMember> servers = new ArrayList<>();
        for (var future : startFutures) servers.add(future.get(60, TimeUnit.SECONDS));
        resources.addAll(servers);
        return servers;
    }

    private ServerConfig config(String name, Bootstrap bootstrap) {
        return TestConfigs.withDiscovery(
                        config(name, name, false), bootstrap.plugin, bootstrap.settings)
                .with(INITIAL_CLUSTER_TOKEN, bootstrap.token)
                .with(STRICT_RECONFIG_CHECK, false);
    }

    private void assertOneCluster(List<LiveMember> servers) throws Exception {
        Set<Long> clusterIds = new HashSet<>();
        for (LiveMember server : servers) {
            server.awaitReady();
            clusterIds.add(server.node().cluster().clusterId());
        }
        assertEquals(1, clusterIds.size());
        put(servers.getFirst(), "key", "value");
        Wait.until(() -> memberNames(servers.getLast()).equals(MEMBER_NAMES));
        assertEquals("value", get(servers.getLast(), "key"));
    }

    private static Set<String> memberNames(LiveMember server) {
        Set<String> names = new TreeSet<>();
        server.node().state().membership().members().forEach(member -> names.add(member.name()));
        return names;
    }

    private record Bootstrap(String plugin, Map<String, String> settings, String token) {}
}
