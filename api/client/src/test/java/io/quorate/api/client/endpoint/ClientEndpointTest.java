package io.quorate.api.client.endpoint;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.client.connection.ClientConfig;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class ClientEndpointTest {
    @Test
    void parsesEndpointFormats() {
        assertEquals(tcpEndpoint("h", 1, false), ClientEndpoint.parse("h:1", false));
        assertEquals(tcpEndpoint("h", 1, true), ClientEndpoint.parse("h:1", true));
        assertEquals(tcpEndpoint("h", 443, true), ClientEndpoint.parse("https://h", false));
        assertEquals(tcpEndpoint("h", 80, false), ClientEndpoint.parse("HTTP://h", true));
        assertEquals(tcpEndpoint("localhost", 1, false), ClientEndpoint.parse(":1", false));
        assertEquals(tcpEndpoint("localhost", 1, true), ClientEndpoint.parse("https://:1", false));
        assertEquals(List.of("a:1", "b:2"), ClientConfig.of("a:1", "b:2", "").endpoints());
        assertEquals(
                tcpEndpoint("::1", 2379, false), ClientEndpoint.parse("http://[::1]:2379/", true));
        assertEquals(tcpEndpoint("a_1", 1, true), ClientEndpoint.parse("https://a_1:1", false));
        assertEquals(
                tcpEndpoint("fe80::1%e", 1, false),
                ClientEndpoint.parse("http://[fe80::1%25e]:1", false));
        assertEquals(
                tcpEndpoint("fe80::1%e", 1, false), ClientEndpoint.parse("[fe80::1%e]:1", false));
        assertEquals("[fe80::1]:1", tcpEndpoint("fe80::1%e", 1, false).authority());
        assertEquals("[::1]:2379", tcpEndpoint("::1", 2379, false).authority());
        assertEquals(
                unixEndpoint("s", false, "/run/s"), ClientEndpoint.parse("unix:///run/s", false));
        assertEquals(
                unixEndpoint("s", true, "/run/s"), ClientEndpoint.parse("unix:///run/s", true));
        assertEquals(
                unixEndpoint("s", true, "/run/s"), ClientEndpoint.parse("unixs:///run/s", false));
        assertEquals(unixEndpoint("s", false, "s:1"), ClientEndpoint.parse("unix://s:1", false));
        assertEquals(unixEndpoint("s", true, "d/s"), ClientEndpoint.parse("unixs:d/s", false));
        for (String invalidEndpoint :
                List.of("", "http://", "ftp://h:1", "h:0", "h:x", "h:70000", "unix://", "unixs:")) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> ClientConfig.of(invalidEndpoint),
                    invalidEndpoint);
        }
        assertThrows(IllegalArgumentException.class, ClientConfig::of);
    }

    private static ClientEndpoint tcpEndpoint(String host, int port, boolean tls) {
        return new ClientEndpoint(host, port, tls, Optional.empty());
    }

    private static ClientEndpoint unixEndpoint(String name, boolean tls, String file) {
        return new ClientEndpoint(name, 0, tls, Optional.of(Path.of(file)));
    }
}
