package io.quorate.discovery.token;

import io.quorate.api.client.ClientConfig;
import io.quorate.api.client.Tls;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The discovery {@code token}: members meet at a token among the keys of a running cluster (FL-37
 * to FL-46, D3-01 to D3-04).
 */
public final class TokenDiscoveryProvider extends MeetingProvider {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration RETRY = Duration.ofMillis(500);

    @Override
    public String name() {
        return "token";
    }

    @Override
    public String description() {
        return "members that meet at --discovery-token in a running cluster";
    }

    @Override
    Place place(Settings settings) {
        String token = settings.text("token", "");
        ClientConfig config = config(settings);
        settings.refuseUnknown();
        if (token.isEmpty()) {
            throw new DiscoveryException("there is no token; give one with --discovery-token");
        }
        return new Place(new ClusterRegistry(config, token), token);
    }

    private static ClientConfig config(Settings settings) {
        List<String> endpoints = List.of(settings.text("endpoints", "").split(","));
        Optional<Tls> tls = tls(settings);
        Duration dial =
                settings.duration(
                        "dial-timeout", Duration.ofSeconds(2), Duration.ofMillis(1), HOUR);
        Duration request =
                settings.duration(
                        "request-timeout", Duration.ofSeconds(5), Duration.ofMillis(1), HOUR);
        Duration alive =
                settings.duration("keepalive-time", Duration.ofSeconds(2), Duration.ZERO, HOUR);
        Duration dead =
                settings.duration("keepalive-timeout", Duration.ofSeconds(6), Duration.ZERO, HOUR);
        String user = settings.secret("user");
        String password = settings.secret("password");
        try {
            ClientConfig config = ClientConfig.of("127.0.0.1:2379");
            if (tls.isPresent()) config = config.withTls(tls.get());
            int colon = password.isEmpty() ? user.indexOf(':') : -1;
            if (!user.isEmpty()) {
                config =
                        config.withCredentials(
                                colon < 0 ? user : user.substring(0, colon),
                                colon < 0 ? password : user.substring(colon + 1));
            }
            return config.withEndpoints(endpoints)
                    .withTimeouts(dial, request)
                    .withKeepAlive(alive, dead)
                    .withRetries(Integer.MAX_VALUE, RETRY);
        } catch (IllegalArgumentException e) {
            throw new DiscoveryException("--discovery-endpoints: " + e.getMessage(), e);
        }
    }

    /** As etcd's clients: files ask for TLS, and so does its being wanted. */
    private static Optional<Tls> tls(Settings settings) {
        Optional<Path> cert = file(settings, "cert");
        Optional<Path> key = file(settings, "key");
        Optional<Path> trusted = file(settings, "cacert");
        boolean plain = settings.flag("insecure-transport", true);
        boolean trustful = settings.flag("insecure-skip-tls-verify", false);
        if (cert.isPresent() != key.isPresent()) {
            throw new DiscoveryException(
                    "--discovery-cert and --discovery-key go together; one of them is missing");
        }
        boolean wanted = cert.isPresent() || trusted.isPresent() || !plain || trustful;
        return wanted
                ? Optional.of(new Tls(trusted, cert, key, trustful, Optional.empty()))
                : Optional.empty();
    }

    private static Optional<Path> file(Settings settings, String name) {
        String text = settings.text(name, "");
        return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
    }
}
