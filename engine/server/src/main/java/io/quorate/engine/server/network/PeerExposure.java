package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.PluginSettings.ALLOW_UNAUTHENTICATED_PEERS;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.TlsConfig;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.MemberSettings;

/** Finds peer listeners that other hosts can use without authentication. */
public final class PeerExposure {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private static final String RISK =
            "does not authenticate peers, so anyone who can reach it can read and change all data, whatever users and roles allow";

    private PeerExposure() {}

    /**
     * Warns about each such listener. etcd's clusters depend on them, so only an embedded member
     * refuses them.
     *
     * @throws ConfigException if an embedded member has one that is not explicitly allowed
     */
    static void check(ServerConfig config) {
        for (MemberUrl url : config.get(LISTEN_PEER_URLS)) {
            if ((url.isSecure() && verifiesPeers(config)) || MemberSettings.isLocal(url)) continue;
            String nextStep =
                    config.hasMembershipSecret()
                            ? "use https in %s, without --peer-cert-file and --peer-auto-tls"
                                    .formatted(LISTEN_PEER_URLS)
                            : "give all members the same %s, and use https peer URLs"
                                    .formatted(MEMBERSHIP_SECRET_FILE);
            if (config.launch().embedded() && !config.get(ALLOW_UNAUTHENTICATED_PEERS)) {
                throw new ConfigException(
                        "the peer listener %s %s; %s; to accept the risk, or while a running cluster moves to TLS, set %s (see docs/operations/shared-secret.md)"
                                .formatted(url, RISK, nextStep, ALLOW_UNAUTHENTICATED_PEERS));
            }
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the peer listener " + RISK,
                    LogFields.of(
                            "peer-url",
                            url.text(),
                            "next-step",
                            nextStep + "; see docs/operations/shared-secret.md"));
        }
    }

    private static boolean verifiesPeers(ServerConfig config) {
        if (config.derivesPeerTlsFromSecret()) return true;
        TlsConfig tls = config.peerTls();
        // Automatic TLS ignores the other settings.
        if (tls.isEmpty()) return false;
        // Anyone can get a certificate from the system's CAs, though not for every name.
        boolean checksNames = !tls.allowedCommonNames().isEmpty() || !tls.allowedHosts().isEmpty();
        return tls.trustedCa().isPresent() || (tls.clientCertAuth() && checksNames);
    }
}
