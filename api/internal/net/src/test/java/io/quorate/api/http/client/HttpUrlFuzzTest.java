package io.quorate.api.http.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.InvalidValueException;
import io.quorate.fuzz.FuzzTarget;

import java.time.Duration;
import java.util.List;

/** Fuzz target for the URLs of HTTP requests, which include the locations of redirects. */
class HttpUrlFuzzTest {
    @FuzzTarget(
            allowedExceptions = InvalidValueException.class,
            maxLength = 512,
            saveGeneratedInputs = false)
    void url(byte[] input) {
        HttpUrl url = HttpUrl.parse(new String(input, UTF_8));
        Request.of("GET", url.resolve("/a"), Duration.ZERO);
        HttpUrl reparsedUrl = assertDoesNotThrow(() -> HttpUrl.parse(url.origin() + url.target()));
        assertEquals(url, reparsedUrl);
    }

    static List<String> urlSeeds() {
        return List.of(
                "http://stack_etcd1/a%20b/?c=d e#f",
                "https://user:pass@[fe80::1%25eth0]:2379/v2",
                "https://b\u00fccher.example?a",
                "unix:///run/etcd.sock");
    }
}
