package io.quorate.engine.server.config;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.SecuritySettings.TLS_MAX_VERSION;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.network.ServerTls;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

final class MembershipSecretTest {
    private static final String SECRET = "0123456789abcdef";
    private static final ServerConfig WITH_TLS =
            ServerConfig.DEFAULT
                    .with(LISTEN_PEER_URLS, "https://127.0.0.1:2380")
                    .with(MEMBERSHIP_SECRET, SECRET + SECRET);

    private Path file;
    private ServerConfig config;

    @BeforeEach
    void configureFile(@TempDir Path directory) {
        file = directory.resolve("secret");
        config = ServerConfig.DEFAULT.with(MEMBERSHIP_SECRET_FILE, file);
    }

    @Test
    void fileAndValueGiveTheSameSecret() throws IOException {
        assertEquals(Optional.empty(), MembershipSecret.of(ServerConfig.DEFAULT));
        for (String text : List.of(SECRET, " " + SECRET + "\r\n", "\ufeff" + SECRET + "\n\n")) {
            Files.writeString(file, text);
            assertSecret(SECRET, MembershipSecret.of(config).orElseThrow());
        }
        ServerConfig value = ServerConfig.DEFAULT.with(MEMBERSHIP_SECRET, SECRET + "\n");
        assertSecret(SECRET, MembershipSecret.of(value).orElseThrow());
    }

    @Test
    void unusableSecretStopsTheStart() throws IOException {
        assertRejected("cannot read --membership-secret-file", config);
        Files.writeString(file, " 0123456789abcde\n");
        assertRejected("shorter than 16 bytes", config);
        assertRejected("shorter than 32 bytes", WITH_TLS.with(MEMBERSHIP_SECRET, "s".repeat(31)));
        assertRejected("remove one", config.with(MEMBERSHIP_SECRET, SECRET));
    }

    @Test
    void limitToTls12StopsTheStart() {
        assertTrue(ServerTls.of(WITH_TLS).peer().isPresent());
        assertRejected("need TLS 1.3", WITH_TLS.with(TLS_MAX_VERSION, "TLS1.2"));
    }

    @Test
    void lastValidContentOfTheFileIsUsed() throws IOException {
        Files.writeString(file, SECRET);
        Supplier<byte[]> secret = MembershipSecret.of(config).orElseThrow();
        Files.writeString(file, "short");
        assertSecret(SECRET, secret);
        Files.delete(file);
        assertSecret(SECRET, secret);
        Files.writeString(file, SECRET + "2");
        assertSecret(SECRET + "2", secret);
    }

    private static void assertSecret(String expected, Supplier<byte[]> secret) {
        assertEquals(expected, new String(secret.get(), UTF_8));
    }

    private static void assertRejected(String text, ServerConfig invalid) {
        String error =
                assertThrows(ConfigException.class, () -> ServerTls.of(invalid)).getMessage();
        assertTrue(error.contains(text), error);
    }
}
