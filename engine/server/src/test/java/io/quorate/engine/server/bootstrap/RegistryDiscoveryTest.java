package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_PATH;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.discovery.TokenLimits;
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

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the discovery TCK for the {@code url} plugin against the built-in discovery registry. */
class RegistryDiscoveryTest extends DiscoveryContract {
    @TempDir static Path directory;

    private static LiveMember service;

    @AutoClose
    private final FaultyLink link =
            FaultyLink.to(new InetSocketAddress("127.0.0.1", service.clientUrl().port()));

    @BeforeAll
    static void startDiscoveryService() throws Exception {
        service =
                new LiveMember(
                        TestConfigs.singleMember(directory, "memory")
                                .with(BCRYPT_COST, 4)
                                .with(DISCOVERY_SERVICE_PATH, "/registry"));
    }

    @AfterAll
    static void stopDiscoveryService() {
        service.close();
    }

    private static String createTokenUrl(int size) {
        try {
            return service.httpGet("/registry/new?size=" + size);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    protected boolean startOutage() {
        link.down();
        return true;
    }

    @Override
    protected DiscoveryProvider provider() {
        return discoveryPlugin("url");
    }

    private static DiscoveryProvider discoveryPlugin(String name) {
        return PluginRegistry.load(Optional.empty()).discovery(name);
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        String path = URI.create(createTokenUrl(members.size())).getPath();
        return Map.of("url", "http://127.0.0.1:" + link.address().getPort() + path);
    }

    /** A token from the registry also works with v3 discovery, and expires after a week. */
    @Test
    @Tag("D3-01")
    void registryTokenAlsoWorksWithV3Discovery() throws Exception {
        String url = createTokenUrl(1);
        Map<String, String> settings =
                Map.of(
                        "token",
                        url.substring(url.lastIndexOf('/') + 1),
                        "endpoints",
                        service.clientUrl().text());
        TestDiscoveryEnv env =
                TestDiscoveryEnv.of("a", List.of("http://a:1"), discoveryPlugin("token"), settings);
        assertEquals("a=http://a:1", discoveryPlugin("token").discover(env).toString());
        assertTrue(
                service.node().state().leases().all().stream()
                        .anyMatch(lease -> lease.ttl() == TokenLimits.DEFAULT.ttl().toSeconds()));
    }

    /** Any v2 key directory works too, without a registry. */
    @Test
    @Tag("DS-01")
    @Tag("DS-09")
    void discoveryWorksWithPlainV2Directory() throws IOException {
        String url = service.clientUrl().text() + "/v2/keys/discovery/cluster-1";
        HttpURLConnection putSizeConnection =
                (HttpURLConnection) URI.create(url + "/_config/size").toURL().openConnection();
        putSizeConnection.setRequestMethod("PUT");
        putSizeConnection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
        putSizeConnection.setDoOutput(true);
        putSizeConnection.getOutputStream().write("value=1".getBytes(StandardCharsets.US_ASCII));
        assertEquals(201, putSizeConnection.getResponseCode());
        TestDiscoveryEnv env =
                TestDiscoveryEnv.of("a", List.of("http://a:1"), provider(), Map.of("url", url));
        assertEquals("a=http://a:1", provider().discover(env).toString());
    }

    /** The registry can write its own keys regardless of the cluster's permissions. */
    @Test
    void registryWorksWithAuthEnabled() {
        ClientConfig anonymousConfig = ClientConfig.of(service.clientUrl().text());
        try (Client client = Client.connect(anonymousConfig);
                Client rootClient =
                        Client.connect(
                                anonymousConfig.toBuilder().credentials("root", "pw").build())) {
            client.call(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
            client.call(
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
            client.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
            try {
                Map<String, String> settings = Map.of("url", createTokenUrl(1));
                TestDiscoveryEnv env =
                        TestDiscoveryEnv.of("a", List.of("http://a:1"), provider(), settings);
                assertEquals("a=http://a:1", provider().discover(env).toString());
            } finally {
                rootClient.call(
                        AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
            }
        }
    }

    @Test
    @Tag("DS-12")
    void registryDoesNotShadowOtherEndpoints() throws Exception {
        assertEquals("OK", service.httpGet("/registry/health"));
        assertTrue(service.httpGet("/health").startsWith("{\"health\":\"true\""));
    }
}
