package io.quorate.api.tls;

import io.quorate.testing.Certificates;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Creates the TLS settings of members in tests. */
final class TlsConfigs {
    private TlsConfigs() {}

    /** Issues a certificate, and returns settings for mutual TLS that trust its CA. */
    static TlsConfig issue(Certificates ca, String name, String commonName, String... hosts)
            throws Exception {
        ca.issueForHosts(name, "CN=" + commonName, hosts);
        return mutualTls(Path.of(ca.certificate(name)), Path.of(ca.key(name)), ca.caFile());
    }

    static TlsConfig withTrustedCa(TlsConfig config, Path caFile) {
        return mutualTls(config.certificate().get(), config.key().get(), caFile);
    }

    private static TlsConfig mutualTls(Path certificate, Path key, Path caFile) {
        return new TlsConfig(
                Optional.of(certificate),
                Optional.of(key),
                Optional.empty(),
                Optional.empty(),
                Optional.of(caFile),
                true,
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                false);
    }
}
