package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_AUTH;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.MemberSettings;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.spi.discovery.InitialCluster;

import java.util.ArrayList;
import java.util.List;

/**
 * Rejects TLS settings that would protect nothing. Each setting needs a chain of others: a listener
 * with TLS, then the operator's certificate, then the verification of the other side.
 */
final class TlsSettingsCheck {
    private final ServerConfig config;
    private final String prefix;

    private TlsSettingsCheck(ServerConfig config, String prefix) {
        this.config = config;
        this.prefix = prefix;
    }

    /**
     * Checks the settings for clients and for peers.
     *
     * @throws ConfigException if one would have no effect
     */
    static void run(ServerConfig config) {
        List<MemberUrl> clientUrls = new ArrayList<>(config.allClientListenUrls());
        clientUrls.addAll(config.get(LISTEN_EXTENSION_URLS));
        new TlsSettingsCheck(config, "")
                .check(
                        "client",
                        clientUrls,
                        config.get(LISTEN_METRICS_URLS).stream().anyMatch(MemberUrl::isSecure),
                        List.of("client-crl-file", "client-cert-allowed-hostname"));
        rejectPlaintextBesideCertificates(config);
        if (hasNoPeers(config)) return;
        String members = config.settings().text(INITIAL_CLUSTER);
        new TlsSettingsCheck(config, "peer-")
                .check(
                        "peer",
                        config.get(LISTEN_PEER_URLS),
                        members.contains("=https:") || members.contains("=unixs:"),
                        List.of(
                                "peer-crl-file",
                                "peer-cert-allowed-cn",
                                "peer-cert-allowed-hostname"));
    }

    /** Guides for a single member often set peer certificates, but keep the default peer URL. */
    private static boolean hasNoPeers(ServerConfig config) {
        return config.get(LISTEN_PEER_URLS).stream()
                        .allMatch(url -> !url.isSecure() && MemberSettings.isLocal(url))
                && !config.joinsExistingCluster()
                && InitialCluster.parse(config.discovery().initialCluster(), "").peerUrls().size()
                        == 1;
    }

    /** Local tools often use a plaintext URL, but other hosts must not bypass the certificates. */
    private static void rejectPlaintextBesideCertificates(ServerConfig config) {
        if (!config.get(CLIENT_CERT_AUTH)) return;
        for (MemberUrl url : config.allClientListenUrls()) {
            if (url.isSecure() || MemberSettings.isLocal(url)) continue;
            throw new ConfigException(
                    "--client-cert-auth would have no effect on %s, where any host could connect without a certificate; use https or a loopback address in that URL, or remove the setting until all clients use TLS"
                            .formatted(url));
        }
    }

    /**
     * Checks one side.
     *
     * @param hasOtherUse whether the certificates also serve connections other than to {@code urls}
     * @param restrictions the flags that narrow the set of accepted certificates
     */
    private void check(
            String side, List<MemberUrl> urls, boolean hasOtherUse, List<String> restrictions) {
        String auth = prefix + "client-cert-auth";
        String ca = prefix + "trusted-ca-file";
        String certificate = prefix + "cert-file";
        if (!urls.isEmpty() && urls.stream().noneMatch(MemberUrl::isSecure)) {
            String url = "an https or unixs URL in --listen-" + side + "-urls";
            reject(List.of(auth), url);
            if (!hasOtherUse) reject(List.of(certificate, ca, prefix + "auto-tls"), url);
        }
        if (!isSet(certificate) && (!urls.isEmpty() || hasOtherUse)) {
            reject(List.of(auth, ca), "--" + certificate + " and --" + prefix + "key-file");
        }
        if (!isSet(auth) && !isSet(ca)) reject(restrictions, "--" + ca);
    }

    private void reject(List<String> flags, String missing) {
        for (String flag : flags) {
            if (!isSet(flag)) continue;
            throw new ConfigException(
                    "--%s would have no effect, because it needs %s; add that, or remove the setting"
                            .formatted(flag, missing));
        }
    }

    private boolean isSet(String name) {
        Setting<?> flag = SettingCatalog.get(name);
        return config.settings().hasValue(flag) && !flag.isDefault(config.settings().text(flag));
    }
}
