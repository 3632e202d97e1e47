package io.quorate.plugin.oidc;

import com.nimbusds.jose.JWSAlgorithm;

import io.quorate.spi.authentication.RoleMapping;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * The validated settings of the plugin.
 *
 * @param jwksUrl empty to find it by discovery
 * @param timeout the limit for fetching the keys, including discovery
 * @param refreshInterval the age at which the keys are fetched again
 * @param minFetchInterval the minimum time between two attempts to fetch the keys
 * @param maxKeyAge the age at which keys that cannot be refreshed are no longer used
 */
record OidcSettings(
        String issuer,
        String audience,
        Set<JWSAlgorithm> algorithms,
        String userClaim,
        String groupsClaim,
        RoleMapping roles,
        Optional<URI> jwksUrl,
        SSLSocketFactory tls,
        Duration timeout,
        Duration refreshInterval,
        Duration minFetchInterval,
        Duration maxKeyAge) {
    private static final Set<String> LOOPBACK_HOSTS = Set.of("localhost", "127.0.0.1", "[::1]");
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration DAY = Duration.ofDays(1);

    /**
     * Reads the settings.
     *
     * @throws IllegalArgumentException if one is unknown, missing or invalid
     */
    static OidcSettings read(Settings settings) {
        String issuer = settings.getString("issuer", "");
        String audience = settings.getString("audience", "");
        String algorithms = settings.getString("algorithms", "RS256,ES256");
        String userClaim = settings.getString("user-claim", "sub");
        String groupsClaim = settings.getString("groups-claim", "groups");
        String roles = settings.getString("roles", "");
        String jwksUrl = settings.getString("jwks-url", "");
        String caFile = settings.getString("ca-file", "");
        Duration timeout =
                settings.getDuration(
                        "timeout",
                        Duration.ofSeconds(4),
                        Duration.ofMillis(100),
                        Duration.ofMinutes(1));
        Duration refreshInterval =
                settings.getDuration("jwks-refresh-interval", Duration.ofMinutes(5), SECOND, DAY);
        Duration minFetchInterval =
                settings.getDuration("jwks-min-interval", Duration.ofSeconds(10), SECOND, DAY);
        Duration maxKeyAge = settings.getDuration("jwks-max-age", Duration.ofHours(1), SECOND, DAY);
        // Report a misspelled key before the setting that it leaves missing.
        settings.rejectUnknown();

        requireSecureUrl("issuer", issuer);
        if (audience.isEmpty()) throw invalid("audience", "is required; use the client ID");
        if (maxKeyAge.compareTo(refreshInterval) < 0 || maxKeyAge.compareTo(minFetchInterval) < 0) {
            throw invalid(
                    "jwks-max-age", "must be at least jwks-refresh-interval and jwks-min-interval");
        }
        return new OidcSettings(
                issuer,
                audience,
                parseAlgorithms(algorithms),
                userClaim,
                groupsClaim,
                parseRoles(roles),
                jwksUrl.isEmpty()
                        ? Optional.empty()
                        : Optional.of(requireSecureUrl("jwks-url", jwksUrl)),
                socketFactory(caFile),
                timeout,
                refreshInterval,
                minFetchInterval,
                maxKeyAge);
    }

    /** Parses a URL; empty unless it uses HTTPS, or HTTP on the loopback interface. */
    static Optional<URI> parseSecureUrl(String text) {
        try {
            URI url = new URI(text);
            boolean isSecure =
                    url.getHost() != null
                            && url.getUserInfo() == null
                            && ("https".equals(url.getScheme())
                                    || ("http".equals(url.getScheme())
                                            && LOOPBACK_HOSTS.contains(url.getHost())));
            return isSecure ? Optional.of(url) : Optional.empty();
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    private static URI requireSecureUrl(String key, String text) {
        return parseSecureUrl(text).orElseThrow(() -> invalid(key, "must be an https:// URL"));
    }

    /** Allows only public-key algorithms, because the issuer's keys are public. */
    private static Set<JWSAlgorithm> parseAlgorithms(String text) {
        Set<JWSAlgorithm> algorithms = new HashSet<>();
        for (String name : text.split(",", -1)) {
            if (!name.strip().matches("(RS|PS|ES)(256|384|512)")) {
                throw invalid(
                        "algorithms", "must list the 256, 384 or 512 variants of RS, PS and ES");
            }
            algorithms.add(JWSAlgorithm.parse(name.strip()));
        }
        return Set.copyOf(algorithms);
    }

    private static RoleMapping parseRoles(String text) {
        try {
            return RoleMapping.parse(text, UnaryOperator.identity());
        } catch (IllegalArgumentException e) {
            throw invalid("roles", "is invalid: " + e.getMessage());
        }
    }

    /** Returns a socket factory that trusts a PEM file, or the JDK's CAs if the path is empty. */
    private static SSLSocketFactory socketFactory(String caFile) {
        if (caFile.isEmpty()) return (SSLSocketFactory) SSLSocketFactory.getDefault();
        try (InputStream in = Files.newInputStream(Path.of(caFile))) {
            KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (Certificate anchor :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                anchors.setCertificateEntry("ca-" + anchors.size(), anchor);
            }
            if (anchors.size() == 0) throw invalid("ca-file", "contains no certificate");
            var trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(anchors);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (IOException | GeneralSecurityException e) {
            throw invalid("ca-file", "must be a readable file of PEM certificates: " + e);
        }
    }

    private static IllegalArgumentException invalid(String key, String problem) {
        return new IllegalArgumentException("authentication oidc: setting " + key + " " + problem);
    }
}
