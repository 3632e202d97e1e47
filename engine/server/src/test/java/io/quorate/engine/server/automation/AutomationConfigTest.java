package io.quorate.engine.server.automation;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.SecuritySettings.PEER_CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.PEER_TRUSTED_CA_FILE;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.settings.Setting;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class AutomationConfigTest {
    private static final MemberUrl HTTP = MemberUrl.parse("http://a-0.example.com:2380");
    private static final MemberUrl HTTPS = MemberUrl.parse("https://a-0.example.com:2380");
    private static final ServerConfig WITH_SECRET =
            ServerConfig.DEFAULT.with(MEMBERSHIP_SECRET_FILE, "secret");
    private static final ServerConfig WITH_MUTUAL_TLS =
            ServerConfig.DEFAULT
                    .with(LISTEN_PEER_URLS, "https://0.0.0.0:2380")
                    .with(PEER_TRUSTED_CA_FILE, "ca.pem")
                    .with(PEER_CLIENT_CERT_AUTH, true);

    @TempDir Path directory;

    @Test
    void nameDefaultsToTheFirstLabelOfTheHostName() throws IOException {
        Path file = Path.of("/proc/sys/kernel/hostname");
        String host =
                Files.exists(file)
                        ? Files.readString(file).strip()
                        : InetAddress.getLocalHost().getHostName();

        assertEquals(
                host.split("\\.", 2)[0], AutomationConfig.withName(ServerConfig.DEFAULT).get(NAME));
        assertEquals("a.b-1", AutomationConfig.withName(withFlag(NAME, "a.b-1")).get(NAME));
    }

    @Test
    void clientUrlIsDerivedFromThePeerHostAndTheFirstListener() {
        ServerConfig config =
                AutomationConfig.withPeerUrl(
                        WITH_SECRET.with(LISTEN_CLIENT_URLS, "https://0.0.0.0:4001"), HTTP);

        assertEquals(List.of(HTTP), config.get(INITIAL_ADVERTISE_PEER_URLS));
        assertEquals(
                List.of("https://a-0.example.com:4001"),
                MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)));
    }

    @Test
    void configuredClientUrlIsKept() {
        ServerConfig config =
                AutomationConfig.withPeerUrl(
                        withFlag(ADVERTISE_CLIENT_URLS, "http://proxy:1"), HTTP);

        assertEquals(
                List.of("http://proxy:1"), MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)));
    }

    @Test
    void configuredPeerUrlMustMatch() {
        ServerConfig config = withFlag(INITIAL_ADVERTISE_PEER_URLS, HTTP.text());

        assertDoesNotThrow(() -> AutomationConfig.withPeerUrl(config, HTTP));
        assertRejected(
                "remove --initial-advertise-peer-urls",
                () -> AutomationConfig.withPeerUrl(config, HTTPS));
    }

    @Test
    void withoutSecretEveryPartOfMutualTlsIsRequired() {
        assertDoesNotThrow(() -> AutomationConfig.withPeerUrl(WITH_MUTUAL_TLS, HTTPS));

        assertUnauthenticated(WITH_MUTUAL_TLS, HTTP);
        assertUnauthenticated(WITH_MUTUAL_TLS.with(PEER_TRUSTED_CA_FILE, ""), HTTPS);
        assertUnauthenticated(WITH_MUTUAL_TLS.with(PEER_CLIENT_CERT_AUTH, false), HTTPS);
        assertUnauthenticated(
                WITH_MUTUAL_TLS.with(LISTEN_PEER_URLS, "https://0.0.0.0:2380,http://0.0.0.0:2381"),
                HTTPS);
    }

    @Test
    void storageMustBeDurableAndInOneDirectory() {
        PluginRegistry plugins = PluginRegistry.load(Optional.empty());
        ServerConfig file = TestConfigs.singleMember(directory, "file");
        AutomationConfig.checkStorage(file, plugins);

        assertRejected(
                "does not support --wal-dir",
                () ->
                        AutomationConfig.checkStorage(
                                file.with(WAL_DIR, directory.resolve("wal")), plugins));
        assertRejected(
                "needs durable storage",
                () ->
                        AutomationConfig.checkStorage(
                                TestConfigs.singleMember(directory, "memory"), plugins));
    }

    /** Returns a configuration with a flag that was given on the command line. */
    private static ServerConfig withFlag(Setting<?> flag, String value) {
        return new ServerConfig(
                WITH_SECRET.with(flag, value).settings(),
                new ServerConfig.Launch(List.of(), Map.of(flag.name(), value), 0, true));
    }

    private static void assertUnauthenticated(ServerConfig config, MemberUrl url) {
        assertRejected(
                "must authenticate new members", () -> AutomationConfig.withPeerUrl(config, url));
    }

    private static void assertRejected(String error, Executable call) {
        String message = assertThrows(ConfigException.class, call).getMessage();
        assertTrue(message.contains(error), message);
    }

    @Test
    void newMemberMustNameTheTransportAndDecoratorOfItsPeers() {
        ServerConfig plain = ServerConfig.DEFAULT;
        checkAgainst(plain, plain);
        for (var flag : Map.of(TRANSPORT, "rafthttp", STORAGE_DECORATOR, "encryption").entrySet()) {
            ServerConfig peer = plain.with(flag.getKey(), flag.getValue());
            String error =
                    assertThrows(ConfigException.class, () -> checkAgainst(plain, peer))
                            .getMessage();
            assertTrue(
                    error.contains("--%s=%s".formatted(flag.getKey().name(), flag.getValue())),
                    error);
            checkAgainst(peer, peer);
            checkAgainst(peer, plain);
            // The message ends with the flag that drops the plugin on purpose.
            checkAgainst(
                    plain.with(flag.getKey(), error.substring(error.lastIndexOf('=') + 1)), peer);
        }
    }

    private static void checkAgainst(ServerConfig own, ServerConfig peer) {
        AutomationConfig.checkClusterFlags(
                own,
                flag -> Map.of("http://a:2380", AutomationConfig.clusterFlags(peer).get(flag)));
    }
}
