package io.quorate.discovery.token;

import io.quorate.api.client.Tls;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;

/**
 * The discovery {@code url}: members meet at a URL, which is a token of a public registry or a
 * directory of any server with the keys of the v2 API (FX-03, DS-02 to DS-09).
 */
public final class UrlDiscoveryProvider extends MeetingProvider {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

    /** A service that went away without a word is found out in this time. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(2);

    @Override
    public String name() {
        return "url";
    }

    @Override
    public String description() {
        return "members that meet at the URL of --discovery";
    }

    @Override
    Place place(Settings settings) {
        String url = settings.text("url", "");
        String proxy = settings.text("proxy", "");
        String trusted = settings.text("cacert", "");
        settings.refuseUnknown();
        URI directory = uri(url, "--discovery");
        HttpClient.Builder client =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .followRedirects(HttpClient.Redirect.NORMAL)
                        .connectTimeout(CONNECT_TIMEOUT);
        if (!proxy.isEmpty()) {
            URI at = uri(proxy.contains("://") ? proxy : "http://" + proxy, "--discovery-proxy");
            int port = at.getPort() < 0 ? 80 : at.getPort();
            client.proxy(ProxySelector.of(new InetSocketAddress(at.getHost(), port)));
        }
        if ("https".equals(directory.getScheme())) trust(client, trusted);
        // The whole URL tells the cluster from others (DS-08).
        return new Place(new HttpRegistry(client.build(), directory, LONGEST_WAIT), url);
    }

    private static URI uri(String text, String flag) {
        try {
            URI uri = URI.create(text);
            String scheme = String.valueOf(uri.getScheme());
            boolean whole = uri.getHost() != null && uri.getRawUserInfo() == null;
            if (whole && scheme.matches("https?")) return uri;
        } catch (IllegalArgumentException e) {
            // Told below, without the text, for there may be a password in it.
        }
        throw new DiscoveryException(
                flag
                        + " must be a URL such as https://discovery.example.com/TOKEN, without a user");
    }

    /**
     * @param certificates file of those that may have signed the server's; empty for the JVM's
     */
    private static void trust(HttpClient.Builder client, String certificates) {
        Optional<Path> file =
                certificates.isEmpty() ? Optional.empty() : Optional.of(Path.of(certificates));
        Tls tls = new Tls(file, Optional.empty(), Optional.empty(), false, Optional.empty());
        try {
            client.sslContext(tls.context());
        } catch (IOException | GeneralSecurityException e) {
            throw new DiscoveryException("cannot trust " + certificates + ": " + e.getMessage(), e);
        }
    }
}
