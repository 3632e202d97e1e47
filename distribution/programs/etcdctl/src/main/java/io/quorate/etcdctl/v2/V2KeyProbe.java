package io.quorate.etcdctl.v2;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;

/** Looks up a key in the v2 API with the connection settings of a v3 command. */
public final class V2KeyProbe {
    private static final Duration ENDPOINT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(5);

    private V2KeyProbe() {}

    /**
     * Returns whether the v2 API has a value for a key; false if it cannot be asked.
     *
     * @param key a byte string
     */
    public static boolean hasValue(ClientConfig config, String key) {
        // The root is a directory, whose listing can be large.
        if (V2KeyCommands.canonicalize(key).equals("/")) return false;
        var options =
                new V2Client.Options(
                        config.credentials().map(V2KeyProbe::basicAuthorization).orElse(""),
                        config.tls().orElseGet(() -> ClientTlsConfig.builder().build()),
                        ENDPOINT_TIMEOUT,
                        Duration.ZERO,
                        Optional.empty());
        boolean tls = config.tls().isPresent();
        var client =
                new V2Client(options, config.endpoints().stream().map(e -> toUrl(e, tls)).toList());
        try {
            var response = client.send(V2Request.get(V2KeyCommands.keyUrlPath(key)), TOTAL_TIMEOUT);
            return !V2Event.fromResponse(response).node().directory();
        } catch (V2Exception missingOrUnavailable) {
            return false;
        }
    }

    private static String basicAuthorization(ClientConfig.Credentials login) {
        byte[] pair = (login.user() + ":" + login.password()).getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(pair);
    }

    /** In v3, a Unix socket and an endpoint without a scheme use TLS if it is configured. */
    private static String toUrl(String endpoint, boolean tls) {
        if (endpoint.startsWith("unix:") || endpoint.startsWith("unixs:")) {
            return endpoint.replaceFirst("^unix(s?):(//)?", tls ? "unixs://" : "unix$1://");
        }
        return endpoint.contains("://") ? endpoint : (tls ? "https://" : "http://") + endpoint;
    }
}
