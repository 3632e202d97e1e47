package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Optional;

@Timeout(60)
class UnixUrlTest {
    @ParameterizedTest
    @CsvSource({
        "unix://localhost:2380, localhost:2380, localhost, false",
        "unixs:///run/etcd/a, /run/etcd/a, a, true",
        "unix:d/peer.sock, d/peer.sock, peer.sock, false"
    })
    void namesAFileAndAHost(String text, Path file, String host, boolean secure) {
        UnixUrl url = UnixUrl.of(text).orElseThrow();

        assertEquals(new UnixUrl(file, secure), url);
        assertEquals(host, url.host());
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://a:1", "unix:", "unix://", "unix:///"})
    void othersAreNone(String text) {
        assertEquals(Optional.empty(), UnixUrl.of(text));
    }
}
