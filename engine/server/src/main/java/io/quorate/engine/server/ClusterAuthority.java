package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.SecuritySettings.CA_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.TRUSTED_CA_FILE;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.helidon.webserver.http.HttpService;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Platform;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.tls.CertificateAuthority;
import io.quorate.api.tls.PeerRouting;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.Setting;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements {@code --ca-key-file} (ADR 59). The member issues the certificate of its client port,
 * and gives the CA to a host that has the membership secret. The CA's files are read for each use.
 * Thread-safe.
 */
public final class ClusterAuthority {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** Every member has this name, for clients that cannot verify an IP address. */
    private static final String MEMBER_NAME = "etcd-member";

    private static final String PATH = "/quorate/authority";
    private static final String ENDPOINTS_HEADER = "X-Quorate-Endpoints";
    private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(10);

    /** Outlasts a long downtime and a wrong clock. A shorter time would protect nothing. */
    private static final Duration VALIDITY = Duration.ofDays(3 * 365);

    private static final Duration RENEWAL_AGE = Duration.ofDays(180);
    static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    private final ServerConfig config;
    private final InstantSource clock;
    private final Path caFile;
    private final Path caKeyFile;
    private final Path certificateFile;
    private final Path keyFile;

    /**
     * What a member gives to a host that joins.
     *
     * @param endpoints the client URLs of the voters
     */
    public record Invitation(CertificateAuthority authority, List<String> endpoints) {}

    ClusterAuthority(ServerConfig config, InstantSource clock) {
        this.config = config;
        this.clock = clock;
        this.caFile = require(config, TRUSTED_CA_FILE);
        this.caKeyFile = require(config, CA_KEY_FILE);
        this.certificateFile = require(config, CERT_FILE);
        this.keyFile = require(config, KEY_FILE);
    }

    private static Path require(ServerConfig config, Setting<Optional<Path>> setting) {
        return config.get(setting)
                .orElseThrow(() ->
                        new ConfigException("%s needs %s; set it".formatted(CA_KEY_FILE, setting)));
    }

    /**
     * Issues the member's certificate if that is configured and due.
     *
     * @throws ConfigException if the CA is unusable, or there is no certificate and none can be
     *     written
     */
    static Optional<ClusterAuthority> open(ServerConfig config) {
        if (config.get(CA_KEY_FILE).isEmpty()) return Optional.empty();
        var authority = new ClusterAuthority(config, InstantSource.system());
        try {
            authority.issue();
        } catch (IOException | GeneralSecurityException e) {
            // A full disk must not keep a member from starting with the certificate that it has.
            if (e instanceof IOException && Files.exists(authority.certificateFile)) {
                authority.logFailure(e);
            } else {
                throw new ConfigException(
                        "cannot issue %s with %s: %s"
                                .formatted(authority.certificateFile, CA_KEY_FILE, e.getMessage()),
                        e);
            }
        }
        return Optional.of(authority);
    }

    /** Renews the member's certificate if that is due. Logs a failure. */
    void renew() {
        try {
            issue();
        } catch (IOException | GeneralSecurityException e) {
            logFailure(e);
        }
    }

    private void logFailure(Exception failure) {
        LOG.log(
                System.Logger.Level.WARNING,
                "failed to renew the member's certificate",
                LogFields.of(
                        "path", certificateFile, "error", String.valueOf(failure.getMessage())));
    }

    private void issue() throws IOException, GeneralSecurityException {
        List<String> hosts =
                Stream.concat(
                                config.get(ADVERTISE_CLIENT_URLS).stream(),
                                config.allClientListenUrls().stream())
                        .filter(url -> !url.isUnixSocket())
                        .map(MemberUrl::asciiHost)
                        .filter(host ->
                                IpLiteral.parse(host)
                                        .filter(InetAddress::isAnyLocalAddress)
                                        .isEmpty())
                        .distinct()
                        .toList();
        var subject =
                new CertificateAuthority.Subject(
                        MEMBER_NAME,
                        Stream.concat(hosts.stream(), Stream.of(MEMBER_NAME)).toList());
        CertificateAuthority authority = CertificateAuthority.read(caFile, caKeyFile);
        for (Path file : List.of(certificateFile, keyFile)) {
            if (Files.exists(file)
                    && (Files.isSameFile(file, caFile) || Files.isSameFile(file, caKeyFile))) {
                throw new GeneralSecurityException(
                        file + " is a file of the CA; choose another path");
            }
            DurableFiles.createDirectories(
                    file.toAbsolutePath().resolve("..").normalize(), Platform.ownerOnlyDirectory());
        }
        Instant notAfter = clock.instant().plus(VALIDITY);
        if (authority.issue(
                subject, certificateFile, keyFile, notAfter.minus(RENEWAL_AGE), notAfter)) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "issued the member's certificate",
                    LogFields.of("path", certificateFile, "hosts", subject.hosts()));
        }
    }

    /**
     * Returns the endpoint for joining hosts, if only holders of the secret can reach the peer
     * port.
     */
    Optional<HttpService> peerEndpoint(Node node) {
        if (!config.derivesPeerTlsFromSecret()
                || !config.get(LISTEN_PEER_URLS).stream().allMatch(MemberUrl::isSecure)) {
            return Optional.empty();
        }
        return Optional.of(rules ->
                rules.get(
                        PATH,
                        (_, response) -> {
                            CertificateAuthority authority =
                                    CertificateAuthority.read(caFile, caKeyFile);
                            String endpoints =
                                    node.cluster().membership().members().stream()
                                            .filter(member -> !member.learner())
                                            .flatMap(member -> member.clientUrls().stream())
                                            .collect(Collectors.joining(","));
                            LOG.log(
                                    System.Logger.Level.INFO,
                                    "sending the CA to a host that has the membership secret");
                            response.header(ENDPOINTS_HEADER, endpoints)
                                    .send(
                                            (authority.certificatesPem() + authority.keyPem())
                                                    .getBytes(US_ASCII));
                        }));
    }

    /**
     * Asks a member for the CA. Both ends first prove that they have the secret, which is not sent.
     *
     * @throws SSLException if the other end does not have the secret
     * @throws IOException if it is unreachable, or has no CA
     */
    public static Invitation fetch(MemberUrl peer, byte[] secret)
            throws IOException, GeneralSecurityException {
        var tls = new TlsContexts(() -> secret, PeerRouting.TLS_ONLY);
        try (var client = new HttpClient(TlsLayer.forPeers(Optional.of(tls)), FETCH_TIMEOUT, 1)) {
            Response response =
                    client.send(peer, Request.of("GET", PATH, FETCH_TIMEOUT.multipliedBy(2)));
            String endpoints = response.header(ENDPOINTS_HEADER).orElse("");
            if (response.status() != 200 || endpoints.isEmpty()) {
                throw new IOException(
                        "the member is not ready, or does not run with %s (status %d)"
                                .formatted(CA_KEY_FILE, response.status()));
            }
            return new Invitation(
                    CertificateAuthority.parse(peer.text(), response.body()),
                    List.of(endpoints.split(",")));
        }
    }
}
