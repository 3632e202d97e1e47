package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.PluginSettings.ALLOW_UNAUTHENTICATED_PEERS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.PluginSettings;
import io.quorate.engine.settings.SecuritySettings;
import io.quorate.testing.CapturedLog;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;

final class PeerExposureTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    http://127.0.0.1:1,http://localhost:2,http://[::1]:3,unix://peer:0 | none | false
                    https://127.0.0.1:1                    | auto            | false
                    https://0.0.0.0:1                      | secret          | false
                    https://0.0.0.0:1                      | cert ca         | false
                    https://0.0.0.0:1                      | cert auth name  | false
                    http://0.0.0.0:1                       | none            | true
                    http://[::]:1                          | none            | true
                    http://192.0.2.1:1                     | none            | true
                    http://0.0.0.0:1                       | secret          | true
                    http://0.0.0.0:1                       | cert ca auth    | true
                    https://0.0.0.0:1,http://0.0.0.0:2     | secret          | true
                    https://0.0.0.0:1                      | auto            | true
                    https://0.0.0.0:1                      | auto secret     | true
                    https://0.0.0.0:1                      | auto ca auth    | true
                    https://0.0.0.0:1                      | cert            | true
                    https://0.0.0.0:1                      | cert secret     | true
                    https://0.0.0.0:1                      | cert name       | true
                    https://0.0.0.0:1                      | cert auth       | true
                    """)
    void exposedListenerStopsOnlyAnEmbeddedMemberThatDoesNotAllowIt(
            String urls, String features, boolean exposed) {
        ServerConfig embedded = configure(urls, features);
        if (exposed) {
            String error =
                    assertThrows(ConfigException.class, () -> PeerExposure.check(embedded))
                            .getMessage();
            assertTrue(error.contains("--allow-unauthenticated-peers"), error);
        } else {
            PeerExposure.check(embedded);
        }
        var standalone = new ServerConfig.Launch(List.of("etcd"), Map.of(), 0, false);
        for (ServerConfig config :
                List.of(
                        embedded.with(ALLOW_UNAUTHENTICATED_PEERS, true),
                        new ServerConfig(embedded.settings(), standalone))) {
            try (var log = new CapturedLog("io.quorate.engine.server")) {
                PeerExposure.check(config);
                assertEquals(exposed, !log.values("peer-url").isEmpty());
            }
        }
    }

    private static ServerConfig configure(String urls, String features) {
        ServerConfig config = ServerConfig.DEFAULT.with(LISTEN_PEER_URLS, urls);
        for (String feature : features.split(" ")) {
            config =
                    switch (feature) {
                        case "secret" -> config.with(PluginSettings.MEMBERSHIP_SECRET_FILE, "s");
                        case "auto" -> config.with(SecuritySettings.PEER_AUTO_TLS, true);
                        case "cert" -> config.with(SecuritySettings.PEER_CERT_FILE, "c");
                        case "ca" -> config.with(SecuritySettings.PEER_TRUSTED_CA_FILE, "ca");
                        case "auth" -> config.with(SecuritySettings.PEER_CLIENT_CERT_AUTH, true);
                        case "name" -> config.with(SecuritySettings.PEER_CERT_ALLOWED_CN, "a");
                        default -> config;
                    };
        }
        return config;
    }
}
