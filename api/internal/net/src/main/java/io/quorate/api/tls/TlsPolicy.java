package io.quorate.api.tls;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;

import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The permitted TLS versions and cipher suites.
 *
 * @param minVersion {@code TLS1.2} or {@code TLS1.3}; empty means TLS 1.2
 * @param maxVersion {@code TLS1.2} or {@code TLS1.3}; empty means the latest
 * @param cipherSuites the TLS 1.2 cipher suites, by their Go names; empty for the JVM's defaults.
 *     As in Go, the TLS 1.3 suites are always enabled
 */
public record TlsPolicy(String minVersion, String maxVersion, List<String> cipherSuites) {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    private static final List<String> VERSIONS = List.of("TLS1.2", "TLS1.3");

    private static final List<String> TLS_1_3_SUITES =
            List.of(
                    "TLS_AES_128_GCM_SHA256",
                    "TLS_AES_256_GCM_SHA384",
                    "TLS_CHACHA20_POLY1305_SHA256");

    /** All suites that Go 1.26 defines, including the insecure ones. etcd accepts all of them. */
    private static final Set<String> GO_CIPHER_SUITES =
            Set.of(
                    "TLS_AES_128_GCM_SHA256",
                    "TLS_AES_256_GCM_SHA384",
                    "TLS_CHACHA20_POLY1305_SHA256",
                    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
                    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
                    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
                    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
                    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
                    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
                    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
                    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
                    "TLS_RSA_WITH_RC4_128_SHA",
                    "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
                    "TLS_RSA_WITH_AES_128_CBC_SHA",
                    "TLS_RSA_WITH_AES_256_CBC_SHA",
                    "TLS_RSA_WITH_AES_128_CBC_SHA256",
                    "TLS_RSA_WITH_AES_128_GCM_SHA256",
                    "TLS_RSA_WITH_AES_256_GCM_SHA384",
                    "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
                    "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
                    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
                    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
                    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256");

    /** Former names that etcd still accepts. */
    private static final Map<String, String> LEGACY_ALIASES =
            Map.of(
                    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
                    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
                    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
                    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

    /** etcd's defaults. */
    public static final TlsPolicy DEFAULT = new TlsPolicy("TLS1.2", "", List.of());

    /**
     * Validates the versions.
     *
     * @throws IllegalArgumentException with etcd's message, if a version is unknown or the settings
     *     are inconsistent
     */
    public TlsPolicy {
        cipherSuites = List.copyOf(cipherSuites);
        int minIndex = versionIndex(minVersion);
        int maxIndex = versionIndex(maxVersion);
        if (maxIndex >= 0 && minIndex > maxIndex) {
            throw new IllegalArgumentException(
                    "min version (%s) is greater than max version (%s)"
                            .formatted(minVersion, maxVersion));
        }
        if (minVersion.equals("TLS1.3") && !cipherSuites.isEmpty()) {
            throw new IllegalArgumentException(
                    "cipher suites cannot be configured when only TLS1.3 is enabled");
        }
    }

    private static int versionIndex(String text) {
        if (text.isEmpty()) return -1;
        if (VERSIONS.contains(text)) return VERSIONS.indexOf(text);
        throw new IllegalArgumentException(
                "unexpected TLS version \"" + text + "\" (must be one of: TLS1.2, TLS1.3)");
    }

    /**
     * Validates the cipher suite names. This is a separate step because etcd checks them later than
     * the versions.
     *
     * @throws IllegalArgumentException if Go does not define a suite
     */
    public void checkCipherSuites() {
        for (String name : cipherSuites) {
            if (!GO_CIPHER_SUITES.contains(name) && !LEGACY_ALIASES.containsKey(name)) {
                throw new IllegalArgumentException("unexpected TLS cipher suite \"" + name + "\"");
            }
        }
    }

    /** Returns new, mutable parameters with these versions and cipher suites. */
    SSLParameters parameters() {
        SSLParameters parameters = new SSLParameters();
        List<String> protocols = new ArrayList<>();
        int minIndex = Math.max(0, versionIndex(minVersion));
        int maxIndex = maxVersion.isEmpty() ? VERSIONS.size() - 1 : versionIndex(maxVersion);
        for (int i = maxIndex; i >= minIndex; i--) {
            protocols.add(VERSIONS.get(i).replace("TLS1", "TLSv1"));
        }
        parameters.setProtocols(protocols.toArray(String[]::new));
        if (!cipherSuites.isEmpty()) parameters.setCipherSuites(enabledSuites());
        return parameters;
    }

    /** Logs the configured suites that Go defines but this JVM has disabled or removed. */
    void warnAboutUnsupportedSuites() throws NoSuchAlgorithmException {
        Set<String> supportedSuites = supportedSuites();
        List<String> unsupportedSuites =
                cipherSuites.stream()
                        .filter(name -> !supportedSuites.contains(canonicalName(name)))
                        .toList();
        if (unsupportedSuites.isEmpty()) return;
        LOG.log(
                WARNING,
                "ignoring --cipher-suites entries that this JVM does not support",
                Map.of("cipher-suites", unsupportedSuites));
    }

    private String[] enabledSuites() {
        try {
            Set<String> supportedSuites = supportedSuites();
            List<String> suites = new ArrayList<>(TLS_1_3_SUITES);
            suites.retainAll(supportedSuites);
            for (String name : cipherSuites) {
                if (supportedSuites.contains(canonicalName(name))
                        && !suites.contains(canonicalName(name))) {
                    suites.add(canonicalName(name));
                }
            }
            return suites.toArray(String[]::new);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support TLS", e);
        }
    }

    private static String canonicalName(String name) {
        return LEGACY_ALIASES.getOrDefault(name, name);
    }

    private static Set<String> supportedSuites() throws NoSuchAlgorithmException {
        return Set.copyOf(
                Arrays.asList(
                        SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites()));
    }
}
