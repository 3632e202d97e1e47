package io.quorate.discovery.token;

import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.HttpUrl;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;

/**
 * The {@code url} discovery plugin (etcd's v2 discovery). Members register at a URL, which is
 * either a token of a public discovery service or a directory on any server with the v2 keys API.
 */
public final class UrlDiscoveryProvider extends RegistryDiscoveryProvider {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

    /** Bounds the time to detect a service that failed without closing the connection. */
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofMinutes(2);

    @Override
    public String name() {
        return "url";
    }

    @Override
    public String description() {
        return "registers members at the URL in --discovery";
    }

    @Override
    RegistryAndToken createRegistryAndToken(Settings settings) {
        String url = settings.getString("url", "");
        String proxy = settings.getString("proxy", "");
        String caFile = settings.getString("cacert", "");
        settings.rejectUnknown();
        HttpUrl directoryUrl = parseUrl(url, "--discovery");
        Optional<MemberUrl> proxyUrl =
                Optional.of(proxy)
                        .filter(text -> !text.isEmpty())
                        .map(text -> text.contains("://") ? text : "http://" + text)
                        .map(text -> parseUrl(text, "--discovery-proxy").origin());
        TlsLayer tls = directoryUrl.origin().isSecure() ? tlsLayer(caFile) : TlsLayer.DEFAULT;
        // The entire URL is the cluster token.
        return new RegistryAndToken(
                () ->
                        new V2DiscoveryRegistry(
                                new HttpClient(tls, CONNECT_TIMEOUT, 1, proxyUrl),
                                url,
                                LONG_POLL_TIMEOUT),
                url);
    }

    private static HttpUrl parseUrl(String text, String flag) {
        try {
            boolean hasUser = GoUrl.parse(text).base().matches("[^/]*//[^/]*@.*");
            HttpUrl url = HttpUrl.parse(text);
            if (!hasUser && !url.origin().isUnixSocket()) return url;
        } catch (InvalidValueException e) {
            // Reported below without the URL, which may contain a password.
        }
        throw new DiscoveryException(
                flag
                        + " must be a URL such as https://discovery.example.com/TOKEN, without a"
                        + " user");
    }

    /**
     * Creates the TLS layer.
     *
     * @param caFile the CA file for verifying the server; empty for the system roots
     */
    private static TlsLayer tlsLayer(String caFile) {
        var tls =
                ClientTlsConfig.builder()
                        .trustedCa(caFile.isEmpty() ? null : Path.of(caFile))
                        .build();
        try {
            return TlsLayer.of(tls.context().getSocketFactory());
        } catch (IOException | GeneralSecurityException e) {
            throw new DiscoveryException(
                    "cannot load the CA file " + caFile + ": " + e.getMessage(), e);
        }
    }
}
