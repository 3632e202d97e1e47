package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.ConfigException;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.ManagedServer;
import io.quorate.engine.server.Server;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberLayout;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Tests bootstrapping with a third-party discovery plugin. */
@Timeout(120)
class DiscoveryPluginTest {
    private static final String DISCOVER_SIGNATURE =
            "public InitialCluster discover(DiscoveryEnv env)";
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @TempDir Path directory;

    /**
     * The plugin knows only addresses, supplies its own token, and is uninstalled before the second
     * start.
     */
    @Test
    @Tag("CS-03")
    void pluginIsUsedOnlyOnFirstStartAndMayAssignNames() throws Exception {
        TestPluginBuilder.discovery()
                .withMethod(
                        DISCOVER_SIGNATURE,
                        "return new InitialCluster(new java.util.TreeMap<>(java.util.Map.of(\"0\","
                                + " env.peerUrls())), env.settings().getString(\"region\", \"\"),"
                                + " \"0\");")
                .install(directory.resolve("plugins"), "acme");
        long id = MemberIds.memberId(List.of(PEER_URL), "eu");
        try (EtcdServer server = EtcdServer.start(config("plugins", Map.of("region", "eu")))) {
            server.ready().get(60, TimeUnit.SECONDS);
            assertEquals(id, server.node().cluster().memberId());
            assertEquals("a", server.node().state().membership().members().getFirst().name());
        }
        try (EtcdServer server = EtcdServer.start(config("none", Map.of()))) {
            server.ready().get(60, TimeUnit.SECONDS);
            assertEquals(id, server.node().cluster().memberId());
        }
    }

    @Test
    void discoveryErrorFailsStartWithPluginMessage() throws IOException {
        TestPluginBuilder.discovery()
                .withMethod(
                        DISCOVER_SIGNATURE,
                        "throw new DiscoveryException(env.name() + \" \" + env.token() + \" \" +"
                                + " Long.toHexString(env.memberId(\"t\")));")
                .install(directory.resolve("plugins"), "acme");
        assertEquals(
                "a t " + Long.toHexString(MemberIds.memberId(List.of(PEER_URL), "t")),
                startError(config("plugins", Map.of())));
        assertTrue(
                startError(config("none", Map.of()))
                        .startsWith("unknown discovery plugin \"acme\". Found: auto, dns, static"));
    }

    @Test
    void pluginOfAnyNameSelectsAutomaticMembership() throws Exception {
        String source =
                """
                return java.util.Optional.of(new MembershipSource() {
                    public String localPeerUrl() { return "%s"; }
                    public DesiredMembership desired() {
                        return new DesiredMembership(java.util.List.of(localPeerUrl()), 1, java.util.Optional.empty());
                    }
                });
                """;
        TestPluginBuilder.discovery()
                .withMethod(DISCOVER_SIGNATURE, "throw new AssertionError();")
                .withMethod(
                        "public java.util.Optional<MembershipSource> openMembershipSource(DiscoveryEnv env)",
                        source.formatted(PEER_URL))
                .install(directory.resolve("plugins"), "acme");
        Path secret = Files.writeString(directory.resolve("secret"), "a secret of all members");
        ServerConfig config = withoutAdvertisedUrls().with(MEMBERSHIP_SECRET_FILE, secret);

        try (Server server = ManagedServer.start(config, _ -> {});
                Client client =
                        Clients.over(
                                new RpcClient(ClientConfig.builder().build(), server.channel()))) {
            assertEquals(2, client.kv().put("k", "v").getHeader().getRevision());
            server.ready().get(60, TimeUnit.SECONDS);
        }

        assertTrue(Files.exists(MemberLayout.of(config).originFile()));
    }

    @Test
    void pluginWithoutAutomaticMembershipNeedsAdvertisedClientUrls() throws IOException {
        TestPluginBuilder.discovery().install(directory.resolve("plugins"), "acme");

        var e =
                assertThrows(
                        ConfigException.class,
                        () -> ManagedServer.start(withoutAdvertisedUrls(), _ -> {}).close());

        assertTrue(e.getMessage().startsWith("--advertise-client-urls is required"), e::toString);
    }

    private ServerConfig withoutAdvertisedUrls() {
        return ServerConfig.DEFAULT
                .with(DATA_DIR, directory.resolve("data"))
                .with(LISTEN_PEER_URLS, "http://127.0.0.1:0")
                .with(LISTEN_CLIENT_URLS, "http://127.0.0.1:0")
                .with(PLUGINS_DIR, directory.resolve("plugins"))
                .with(DISCOVERY_PLUGIN, "acme");
    }

    private static String startError(ServerConfig config) {
        return assertThrows(ConfigException.class, () -> EtcdServer.start(config).close())
                .getMessage();
    }

    private ServerConfig config(String pluginsDirName, Map<String, String> settings) {
        return TestConfigs.withDiscovery(
                        TestConfigs.singleMember(directory.resolve("data"), "file"),
                        "acme",
                        settings)
                .with(INITIAL_ADVERTISE_PEER_URLS, PEER_URL)
                .with(PLUGINS_DIR, directory.resolve(pluginsDirName));
    }
}
