package io.quorate.discovery.token;

import io.quorate.api.client.Tls;
import io.quorate.api.http.HttpClient;
import io.quorate.api.http.HttpUrl;
import io.quorate.api.http.TlsLayer;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.GoUrl;
import io.quorate.api.text.MemberUrl;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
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
        HttpUrl directory = parse(url, "--discovery");
        Optional<MemberUrl> via = Optional.empty();
        if (!proxy.isEmpty()) {
            String whole = proxy.contains("://") ? proxy : "http://" + proxy;
            via = Optional.of(parse(whole, "--discovery-proxy").origin());
        }
        TlsLayer tls = directory.origin().secure() ? trust(trusted) : TlsLayer.DEFAULT;
        var client = new HttpClient(tls, CONNECT_TIMEOUT, 1, via);
        // The whole URL tells the cluster from others (DS-08).
        return new Place(new HttpRegistry(client, url, LONGEST_WAIT), url);
    }

    private static HttpUrl parse(String text, String flag) {
        try {
            boolean hasUser = GoUrl.parse(text).base().matches("[^/]*//[^/]*@.*");
            HttpUrl url = HttpUrl.parse(text);
            if (!hasUser && !url.origin().local()) return url;
        } catch (BadValue e) {
            // Told below, without the text, for there may be a password in it.
        }
        throw new DiscoveryException(
                flag
                        + " must be a URL such as https://discovery.example.com/TOKEN, without a user");
    }

    /**
     * @param certificates file of those that may have signed the server's; empty for the system
     *     roots
     */
    private static TlsLayer trust(String certificates) {
        Optional<Path> file =
                certificates.isEmpty() ? Optional.empty() : Optional.of(Path.of(certificates));
        Tls tls = new Tls(file, Optional.empty(), Optional.empty(), false, Optional.empty());
        try {
            return TlsLayer.of(tls.context().getSocketFactory());
        } catch (IOException | GeneralSecurityException e) {
            throw new DiscoveryException("cannot trust " + certificates + ": " + e.getMessage(), e);
        }
    }
}
