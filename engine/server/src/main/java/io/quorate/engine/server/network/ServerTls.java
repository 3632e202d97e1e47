package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.SecuritySettings.AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.PEER_AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.PeerRouting;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsProvider;
import io.quorate.engine.server.config.MembershipSecret;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.spi.transport.TransportTls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The TLS contexts of a member. They are loaded or generated before any port is bound, so that a
 * TLS misconfiguration fails the start.
 *
 * @param client the contexts for client listeners; empty without TLS
 * @param peer the contexts for peer connections; empty without TLS
 */
public record ServerTls(Optional<TlsContexts> client, Optional<TlsContexts> peer) {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /**
     * The TLS settings of the peer or client listeners, with the terms used for them in log
     * messages.
     */
    private record ListenerGroup(
            String name,
            TlsConfig configuredTls,
            boolean autoTls,
            List<MemberUrl> listenUrls,
            String plaintextScheme,
            String authFlag) {}

    /**
     * Loads or generates the certificates.
     *
     * @throws ConfigException with etcd's message if a file is unusable, or if a TLS URL has no
     *     certificate
     */
    public static ServerTls of(ServerConfig config) {
        ListenerGroup peerListeners =
                new ListenerGroup(
                        "peer",
                        config.peerTls(),
                        config.get(PEER_AUTO_TLS),
                        config.get(LISTEN_PEER_URLS),
                        "HTTP",
                        "--peer-client-cert-auth");
        ListenerGroup clientListeners =
                new ListenerGroup(
                        "client",
                        config.clientTls(),
                        config.get(AUTO_TLS),
                        Stream.concat(
                                        config.allClientListenUrls().stream(),
                                        config.get(LISTEN_EXTENSION_URLS).stream())
                                .toList(),
                        "http or unix",
                        "--client-cert-auth");
        Optional<TlsContexts> peer =
                config.derivesPeerTlsFromSecret()
                        ? Optional.of(deriveContexts(config))
                        : loadContexts(peerListeners, config);
        for (MemberUrl url : peerListeners.listenUrls) {
            if (url.isSecure() && peer.isEmpty()) {
                throw new ConfigException(
                        "cannot listen on TLS for "
                                + url.hostPort()
                                + ": KeyFile and CertFile are not presented (--peer-cert-file,"
                                + " --peer-key-file); set those, or --membership-secret-file");
            }
        }
        Optional<TlsContexts> client = loadContexts(clientListeners, config);
        for (MemberUrl url : clientListeners.listenUrls) {
            if (url.isSecure() && client.isEmpty()) {
                throw new ConfigException(
                        "TLS key/cert (--cert-file, --key-file) must be provided for client url "
                                + url
                                + " with HTTPS scheme");
            }
        }
        if (config.get(LISTEN_METRICS_URLS).stream().anyMatch(MemberUrl::isSecure)
                && client.isEmpty()) {
            throw new ConfigException(
                    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics"
                            + " secure url");
        }
        PeerExposure.check(config);
        return new ServerTls(client, peer.map(contexts -> contexts.forPeerPort(client)));
    }

    private static TlsContexts deriveContexts(ServerConfig config) {
        Supplier<byte[]> secret = MembershipSecret.of(config).orElseThrow();
        boolean requiresTls = config.listensForPeersWithTls();
        if (requiresTls) {
            if (config.tlsPolicy().maxVersion().equals("TLS1.2")) {
                throw new ConfigException(
                        "peers that authenticate with the membership secret need TLS 1.3; remove --tls-max-version, or use peer certificates");
            }
            LOG.log(INFO, "starting with peer TLS from the membership secret");
        }
        try {
            return new TlsContexts(
                    secret, requiresTls ? PeerRouting.TLS_ONLY : PeerRouting.PLAINTEXT_OR_TLS);
        } catch (GeneralSecurityException e) {
            throw new ConfigException(
                    "cannot derive a key from the membership secret: " + e.getMessage(), e);
        }
    }

    private static Optional<TlsContexts> loadContexts(ListenerGroup group, ServerConfig config) {
        try {
            config.tlsPolicy().checkCipherSuites();
            TlsConfig tlsConfig = resolveTlsConfig(group, config);
            warnAboutPlaintextUrls(group, tlsConfig);
            if (tlsConfig.isEmpty()) return Optional.empty();
            TlsContexts contexts = new TlsContexts(tlsConfig, config.tlsPolicy());
            LOG.log(
                    INFO,
                    "starting with " + group.name + " TLS",
                    LogFields.of(
                            "tls-info",
                            tlsConfig.toString(),
                            "cipher-suites",
                            config.tlsPolicy().cipherSuites(),
                            "provider",
                            TlsProvider.current().toString()));
            return Optional.of(contexts);
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    private static TlsConfig resolveTlsConfig(ListenerGroup group, ServerConfig config)
            throws IOException, GeneralSecurityException {
        if (!group.autoTls) return group.configuredTls;
        if (!group.configuredTls.isEmpty()) {
            LOG.log(WARNING, "ignoring " + group.name + " auto TLS since certs given");
            return group.configuredTls;
        }
        Path directory = MemberLayout.of(config).fixturesDir().resolve(group.name);
        List<String> hosts =
                group.listenUrls.stream()
                        .filter(url -> !url.isUnixSocket())
                        .map(MemberUrl::host)
                        .toList();
        return TlsConfig.forSelfSigned(
                SelfSignedCertificates.loadOrGenerate(
                        directory, hosts, config.get(SELF_SIGNED_CERT_VALIDITY)));
    }

    /** Warns about plaintext URLs for which certificates are configured. */
    private static void warnAboutPlaintextUrls(ListenerGroup group, TlsConfig tlsConfig) {
        for (MemberUrl url : group.listenUrls) {
            if (url.isSecure()) continue;
            Object[] fields = {group.name + "-url", url.text()};
            if (!tlsConfig.isEmpty()) {
                LOG.log(
                        WARNING,
                        "scheme is "
                                + group.plaintextScheme
                                + " while key and cert files are present; ignoring key and cert"
                                + " files",
                        LogFields.of(fields));
            }
            if (tlsConfig.clientCertAuth()) {
                LOG.log(
                        WARNING,
                        "scheme is "
                                + group.plaintextScheme
                                + " while "
                                + group.authFlag
                                + " is enabled; ignoring client cert auth for this URL",
                        LogFields.of(fields));
            }
        }
    }

    /** Returns the peer contexts in the form of the transport SPI. */
    Optional<TransportTls> forTransport() {
        return peer.map(TransportAdapter::new);
    }

    private record TransportAdapter(TlsContexts contexts) implements TransportTls {
        @Override
        public SSLContext server() throws IOException {
            return contexts.peerServerContext();
        }

        @Override
        public SSLContext client() throws IOException {
            return contexts.peerClientContext();
        }

        @Override
        public SSLParameters serverParameters() {
            return contexts.serverParameters();
        }

        @Override
        public SSLParameters clientParameters() {
            return contexts.clientParameters();
        }
    }
}
