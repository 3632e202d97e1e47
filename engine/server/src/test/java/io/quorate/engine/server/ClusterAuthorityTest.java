package io.quorate.engine.server;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET;
import static io.quorate.engine.settings.SecuritySettings.CA_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.TRUSTED_CA_FILE;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.tls.CertificateAuthority;
import io.quorate.api.tls.pem.Pem;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

class ClusterAuthorityTest {
    @TempDir private Path directory;
    private Instant now = Instant.parse("2027-01-01T00:00:00Z");
    private ServerConfig config;

    @BeforeEach
    void createCa() throws Exception {
        var ca = CertificateAuthority.create(now);
        config =
                ServerConfig.DEFAULT
                        .with(
                                TRUSTED_CA_FILE,
                                Files.writeString(
                                        directory.resolve("ca.pem"), ca.certificatesPem()))
                        .with(
                                CA_KEY_FILE,
                                Files.writeString(directory.resolve("ca.key"), ca.keyPem()))
                        .with(CERT_FILE, directory.resolve("own/server.pem"))
                        .with(KEY_FILE, directory.resolve("own/server.key"));
    }

    @Test
    void certificateIsRenewedYearsBeforeItExpires() throws Exception {
        var authority = new ClusterAuthority(config, () -> now);
        for (int month = 0; month < 120; month++, now = now.plus(Duration.ofDays(30))) {
            authority.renew();
            X509Certificate certificate =
                    Pem.certificates(directory.resolve("own/server.pem")).getFirst();
            assertTrue(
                    certificate
                            .getNotAfter()
                            .toInstant()
                            .isAfter(now.plus(Duration.ofDays(2 * 365))),
                    now.toString());
        }
    }

    @Test
    void filesOfTheCaAreNeverOverwritten() {
        var mistaken = config.with(KEY_FILE, directory.resolve("ca.key"));
        assertThrows(ConfigException.class, () -> ClusterAuthority.open(mistaken));
    }

    @Test
    void caIsServedOnlyIfEveryPeerNeedsTheSecret() {
        ServerConfig withSecret = config.with(MEMBERSHIP_SECRET, "s".repeat(32));
        assertTrue(isServed(withSecret.with(LISTEN_PEER_URLS, "https://127.0.0.1:2380")));
        assertFalse(isServed(withSecret.with(LISTEN_PEER_URLS, "http://127.0.0.1:2380")));
        assertFalse(
                isServed(
                        withSecret.with(
                                LISTEN_PEER_URLS, "https://127.0.0.1:2380,http://127.0.0.1:2381")));
        assertFalse(isServed(config.with(LISTEN_PEER_URLS, "https://127.0.0.1:2380")));
    }

    private boolean isServed(ServerConfig settings) {
        return new ClusterAuthority(settings, () -> now).peerEndpoint(null).isPresent();
    }
}
