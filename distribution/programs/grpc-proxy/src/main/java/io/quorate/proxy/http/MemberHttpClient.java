package io.quorate.proxy.http;

import io.quorate.api.client.Client;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.HttpUrl;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Fetches HTTP endpoints, such as {@code /metrics}, from the members. Thread-safe. */
final class MemberHttpClient {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private final Client client;
    private final Optional<TlsLayer> tls;

    MemberHttpClient(Client client) {
        this.client = client;
        this.tls =
                client.config()
                        .tls()
                        .map(config -> TlsLayer.of(config::context, config.serverName()));
    }

    /**
     * Tries the members in random order and returns the first successful response body.
     *
     * @throws IOException if all members fail
     */
    String get(String path) throws IOException {
        List<String> endpoints = new ArrayList<>(client.endpoints());
        Collections.shuffle(endpoints);
        IOException failure = new IOException("cannot fetch " + path + " from any of " + endpoints);
        for (String endpoint : endpoints) {
            try {
                return get(endpoint, path);
            } catch (IOException | InvalidValueException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private String get(String endpoint, String path) throws IOException {
        String scheme = tls.isPresent() ? "https://" : "http://";
        HttpUrl url = HttpUrl.parse(endpoint.contains("://") ? endpoint : scheme + endpoint);
        Request request =
                Request.of("GET", url.resolve(path), REQUEST_TIMEOUT).withReadTimeout(IDLE_TIMEOUT);
        try (var httpClient = new HttpClient(tls.orElse(TlsLayer.DEFAULT), IDLE_TIMEOUT, 1)) {
            Response response = httpClient.send(url.origin(), request);
            if (response.status() != 200) {
                throw new IOException(endpoint + " responded with status " + response.status());
            }
            return response.text();
        }
    }
}
