package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.node.settings.PluginSettings.PLUGINS_DIR;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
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
