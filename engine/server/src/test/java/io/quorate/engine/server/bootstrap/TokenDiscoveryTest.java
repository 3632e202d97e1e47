package io.quorate.engine.server.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.tck.DiscoveryContract;
import io.quorate.spi.discovery.tck.TestDiscoveryEnv;
import io.quorate.spi.transport.tck.FaultyLink;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Runs the discovery TCK for the {@code token} plugin, with an in-process member as the discovery
 * service.
 */
class TokenDiscoveryTest extends DiscoveryContract {
    @TempDir static Path directory;

    private static LiveMember service;
    private static Client client;

    @AutoClose
    private final FaultyLink link =
            FaultyLink.to(new InetSocketAddress("127.0.0.1", service.clientUrl().port()));

    @BeforeAll
    static void startDiscoveryService() throws Exception {
        service = new LiveMember(TestConfigs.singleMember(directory, "memory"));
        client = Client.connect(ClientConfig.of(service.clientUrl().text()));
    }

    @AfterAll
    static void stopDiscoveryService() {
        client.close();
        service.close();
    }

    @Override
    protected boolean startOutage() {
        link.down();
        return true;
    }

    @Override
    protected DiscoveryProvider provider() {
        return PluginRegistry.load(Optional.empty()).discovery("token");
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return createDiscoveryToken(String.valueOf(members.size()));
    }

    /**
     * Creates a token for a cluster of the given size and returns the plugin settings that use it.
     */
    private Map<String, String> createDiscoveryToken(String size) {
        String token = UUID.randomUUID().toString();
        client.kv().put("/_etcd/registry/" + token + "/_config/size", size);
        String endpoint = "http://127.0.0.1:" + link.address().getPort();
        // Auth is disabled on the service, so it ignores the password.
        return Map.of(
                "token", token, "endpoints", endpoint, "user", "user-secret", "password", "sesame");
    }

    @Test
    @Tag("D3-01")
    void membersAreRegisteredInEtcdKeyLayout() {
        Map<String, String> settings = createDiscoveryToken("1");
        TestDiscoveryEnv memberEnv = env("a", "http://10.0.0.1:2380", settings);
        String token = settings.get("token");
        assertEquals(token, provider().discover(memberEnv).token());
        assertEquals(
                "a=http://10.0.0.1:2380",
                client.kv()
                        .get(membersPrefix(settings) + Long.toHexString(memberEnv.memberId(token)))
                        .orElseThrow()
                        .getValue()
                        .toStringUtf8());
    }

    private static String membersPrefix(Map<String, String> settings) {
        return "/_etcd/registry/" + settings.get("token") + "/members/";
    }

    @Test
    @Tag("D3-03")
    @Tag("D3-04")
    void extraMemberIsRejectedWithoutRegistering() {
        Map<String, String> settings = createDiscoveryToken("1");
        provider().discover(env("a", "http://10.0.0.1:2380", settings));
        String message = discoveryError(env("b", "http://10.0.0.2:2380", settings));
        assertTrue(
                message.startsWith(
                        "failed to join discovery cluster (discovery: cluster is full); create"),
                message);
        assertEquals(1, client.kv().prefix(membersPrefix(settings)).size());
    }

    @Test
    @Tag("D3-04")
    void missingSizeErrorIncludesRemediationCommand() {
        Map<String, String> settings = new HashMap<>(createDiscoveryToken("3"));
        settings.put("token", "unknown-token");
        assertEquals(
                "failed to join discovery cluster (discovery: size key not found); set the cluster"
                        + " size: etcdctl put /_etcd/registry/unknown-token/_config/size 3",
                discoveryError(env("a", "http://10.0.0.1:2380", settings)));
    }

    private TestDiscoveryEnv env(String name, String url, Map<String, String> settings) {
        return TestDiscoveryEnv.of(name, List.of(url), provider(), settings);
    }

    private String discoveryError(TestDiscoveryEnv memberEnv) {
        return assertThrows(DiscoveryException.class, () -> provider().discover(memberEnv))
                .getMessage();
    }
}
