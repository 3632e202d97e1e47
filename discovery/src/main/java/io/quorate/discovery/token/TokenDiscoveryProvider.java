package io.quorate.discovery.token;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The {@code token} discovery plugin (etcd's v3 discovery). Members register under a token in the
 * keys of an existing cluster.
 */
public final class TokenDiscoveryProvider extends RegistryDiscoveryProvider {
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);
    private static final Duration GRPC_KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public String name() {
        return "token";
    }

    @Override
    public String description() {
        return "registers members under --discovery-token in an existing cluster";
    }

    @Override
    RegistryAndToken createRegistryAndToken(Settings settings) {
        String token = settings.getString("token", "");
        ClientConfig config = clientConfig(settings);
        if (token.isEmpty()) {
            throw new DiscoveryException("no token is configured; set --discovery-token");
        }
        return new RegistryAndToken(() -> new V3DiscoveryRegistry(config, token), token);
    }

    private static ClientConfig clientConfig(Settings settings) {
        List<String> endpoints = List.of(settings.getString("endpoints", "").split(","));
        Optional<ClientTlsConfig> tls = tlsConfig(settings);
        Duration dialTimeout =
                settings.getDuration(
                        "dial-timeout", Duration.ofSeconds(2), Duration.ofMillis(1), MAX_TIMEOUT);
        Duration requestTimeout =
                settings.getDuration(
                        "request-timeout",
                        Duration.ofSeconds(5),
                        Duration.ofMillis(1),
                        MAX_TIMEOUT);
        Duration keepAliveTime =
                settings.getDuration(
                        "keepalive-time", Duration.ofSeconds(2), Duration.ZERO, MAX_TIMEOUT);
        Duration keepAliveTimeout =
                settings.getDuration(
                        "keepalive-timeout", Duration.ofSeconds(6), Duration.ZERO, MAX_TIMEOUT);
        String user = settings.getSecret("user");
        String password = settings.getSecret("password");
        settings.rejectUnknown();
        try {
            ClientConfig.Builder config =
                    ClientConfig.builder()
                            .endpoints(endpoints)
                            .connectTimeout(dialTimeout)
                            .callTimeout(requestTimeout)
                            .retryTimeout(requestTimeout)
                            .keepAlive(
                                    keepAliveTime,
                                    keepAliveTimeout.isZero()
                                            ? GRPC_KEEP_ALIVE_TIMEOUT
                                            : keepAliveTimeout);
            tls.ifPresent(config::tls);
            int colon = password.isEmpty() ? user.indexOf(':') : -1;
            if (!user.isEmpty()) {
                config.credentials(
                        colon < 0 ? user : user.substring(0, colon),
                        colon < 0 ? password : user.substring(colon + 1));
            }
            return config.build();
        } catch (IllegalArgumentException e) {
            throw new DiscoveryException("--discovery-endpoints: " + e.getMessage(), e);
        }
    }

    /**
     * As in etcd's clients, TLS is used if it is requested explicitly or if any TLS file is set.
     */
    private static Optional<ClientTlsConfig> tlsConfig(Settings settings) {
        Optional<Path> cert = optionalPath(settings, "cert");
        Optional<Path> key = optionalPath(settings, "key");
        Optional<Path> passphraseFile = optionalPath(settings, "key-passphrase-file");
        Optional<Path> caFile = optionalPath(settings, "cacert");
        boolean insecureTransport = settings.getBoolean("insecure-transport", true);
        boolean skipVerify = settings.getBoolean("insecure-skip-tls-verify", false);
        if (cert.isPresent() != key.isPresent()) {
            throw new DiscoveryException(
                    "--discovery-cert and --discovery-key must be set together");
        }
        boolean useTls = cert.isPresent() || caFile.isPresent() || !insecureTransport || skipVerify;
        return useTls
                ? Optional.of(
                        ClientTlsConfig.builder()
                                .trustedCa(caFile.orElse(null))
                                .certificate(cert.orElse(null))
                                .key(key.orElse(null))
                                .insecureSkipVerify(skipVerify)
                                .keyPassphraseFile(passphraseFile.orElse(null))
                                .build())
                : Optional.empty();
    }

    private static Optional<Path> optionalPath(Settings settings, String name) {
        String text = settings.getString(name, "");
        return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
    }
}
