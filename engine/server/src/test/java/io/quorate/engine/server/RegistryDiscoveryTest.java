package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.ClientConfig;
import io.quorate.api.client.Retry;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.text.MemberUrl;
import io.quorate.discovery.service.TokenLimits;
import io.quorate.engine.node.Upkeep;
import io.quorate.engine.server.ServerConfig.Addresses;
import io.quorate.engine.server.ServerConfig.Auth;
import io.quorate.engine.server.ServerConfig.Bootstrap;
import io.quorate.engine.server.ServerConfig.Cluster;
import io.quorate.engine.server.ServerConfig.Limits;
import io.quorate.engine.server.ServerConfig.Machine;
import io.quorate.engine.server.ServerConfig.Raft;
import io.quorate.engine.server.ServerConfig.Registry;
import io.quorate.engine.server.ServerConfig.Security;
import io.quorate.engine.server.ServerConfig.Storage;
import io.quorate.engine.server.ServerConfig.Web;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.tck.Asking;
import io.quorate.spi.discovery.tck.DiscoveryContract;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The plugin {@code url} of discovery/token at the registry of discovery/service. */
class RegistryDiscoveryTest extends DiscoveryContract {
    @TempDir static Path folder;

    private static EtcdServer service;

    @BeforeAll
    static void serve() throws Exception {
        List<MemberUrl> anyPort = MemberUrl.parseList("http://127.0.0.1:0");
        List<MemberUrl> peer = MemberUrl.parseList("http://127.0.0.1:2380");
        service =
                EtcdServer.start(
                        new ServerConfig(
                                "service",
                                folder,
                                Optional.empty(),
                                new Addresses(anyPort, anyPort, List.of(), peer, peer),
                                new Bootstrap("service=http://127.0.0.1:2380", false, "t"),
                                Raft.DEFAULT,
                                Limits.DEFAULT,
                                Upkeep.DEFAULT,
                                Storage.of("memory"),
                                Cluster.DEFAULT,
                                new Web(
                                        Web.ANYBODY.corsOrigins(),
                                        Web.ANYBODY.hostWhitelist(),
                                        true,
                                        Web.ANYBODY.frontEnds(),
                                        Optional.of(
                                                new Registry("/meet", "", TokenLimits.DEFAULT))),
                                Security.NONE,
                                Auth.DEFAULT,
                                Machine.DEFAULT,
                                ServerConfig.Calls.DEFAULT,
                                List.of()));
        service.ready().get(60, TimeUnit.SECONDS);
    }

    @AfterAll
    static void close() {
        service.close();
    }

    private static String page(String path) throws IOException {
        String url = service.clientUrls().getFirst().text() + path;
        try (InputStream in = URI.create(url).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String token(int size) {
        try {
            return page("/meet/new?size=" + size);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    protected DiscoveryProvider provider() {
        return plugin("url");
    }

    private static DiscoveryProvider plugin(String name) {
        return PluginRegistry.load(Optional.empty()).discovery(name);
    }

    @Override
    protected Map<String, String> announce(Map<String, List<String>> members) {
        return Map.of("url", token(members.size()));
    }

    /** What it hands out also serves members that meet by the v3 API, and goes after a week. */
    @Test
    @Tag("DS-10")
    @Tag("D3-01")
    void aTokenIsGoodForBothWaysToMeet() throws Exception {
        String url = token(1);
        Map<String, String> settings =
                Map.of(
                        "token",
                        url.substring(url.lastIndexOf('/') + 1),
                        "endpoints",
                        service.clientUrls().getFirst().text());
        Asking member = Asking.of("a", List.of("http://a:1"), plugin("token"), settings);
        assertEquals("a=http://a:1", plugin("token").find(member).toString());
        assertTrue(
                service.node().state().leases().stream()
                        .anyMatch(lease -> lease.ttl() == TokenLimits.DEFAULT.life().toSeconds()));
    }

    /** Any directory of the v2 API does as well, without a registry. */
    @Test
    @Tag("DS-01")
    @Tag("DS-09")
    void membersMeetInADirectoryOfTheV2Api() throws IOException {
        String url = service.clientUrls().getFirst().text() + "/v2/keys/discovery/meeting";
        HttpURLConnection size =
                (HttpURLConnection) URI.create(url + "/_config/size").toURL().openConnection();
        size.setRequestMethod("PUT");
        size.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
        size.setDoOutput(true);
        size.getOutputStream().write("value=1".getBytes(StandardCharsets.US_ASCII));
        assertEquals(201, size.getResponseCode());
        Asking member = Asking.of("a", List.of("http://a:1"), provider(), Map.of("url", url));
        assertEquals("a=http://a:1", provider().find(member).toString());
    }

    /** The registry writes its own keys, whoever may write others. */
    @Test
    void usersOfTheClusterChangeNothing() {
        ClientConfig anybody = ClientConfig.of(service.clientUrls().getFirst().text());
        try (Client client = Client.connect(anybody);
                Client root = Client.connect(anybody.withCredentials("root", "pw"))) {
            client.call(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build(),
                    Retry.UNSENT_ONLY);
            client.call(
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build(),
                    Retry.UNSENT_ONLY);
            client.call(
                    AuthGrpc.getAuthEnableMethod(),
                    AuthEnableRequest.getDefaultInstance(),
                    Retry.UNSENT_ONLY);
            try {
                Map<String, String> settings = Map.of("url", token(1));
                Asking member = Asking.of("a", List.of("http://a:1"), provider(), settings);
                assertEquals("a=http://a:1", provider().find(member).toString());
            } finally {
                root.call(
                        AuthGrpc.getAuthDisableMethod(),
                        AuthDisableRequest.getDefaultInstance(),
                        Retry.UNSENT_ONLY);
            }
        }
    }

    @Test
    @Tag("DS-12")
    void otherPagesOfTheMemberAreWhereTheyWere() throws Exception {
        assertEquals("OK", page("/meet/health"));
        assertTrue(page("/health").startsWith("{\"health\":\"true\""));
    }
}
