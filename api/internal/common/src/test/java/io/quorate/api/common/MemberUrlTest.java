package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

class MemberUrlTest {
    @ParameterizedTest
    @CsvSource({
        "http://127.0.0.1:2379, http, 127.0.0.1, 2379",
        "HTTPS://a.b:1, https, a.b, 1",
        "http://[::1]:2380, http, ::1, 2380",
        "http://stack_etcd1:2380, http, stack_etcd1, 2380",
        "http://[fe80::1%25eth0]:2380, http, fe80::1%eth0, 2380",
        "http://:80, http, '', 80",
        "unix:///run/etcd, unix, /run/etcd, 0",
        "unixs:etcd.sock, unixs, etcd.sock, 0",
        "' http://a:1 ', http, a, 1",
    })
    void parsesSchemeHostAndPort(String text, String scheme, String host, int port) {
        MemberUrl url = MemberUrl.parse(text);
        assertEquals(List.of(scheme, host, port), List.of(url.scheme(), url.host(), url.port()));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | URL scheme must be http, https, unix, or unixs: ",
                "localhost:2379 | URL scheme must be http, https, unix, or unixs: localhost:2379",
                "127.0.0.1:2379 | parse \"127.0.0.1:2379\": first path segment in URL cannot"
                        + " contain colon",
                ":foo | parse \":foo\": missing protocol scheme",
                "http:a | URL address does not have the form \"host:port\": http:a",
                "http://a | URL address does not have the form \"host:port\": http://a",
                "http://::1:80 | parse \"http://::1:80\": invalid port \"::1:80\" after host",
                "http://a b:1 | parse \"http://a b:1\": invalid character \" \" in host name",
                "http://a:1/ | URL must not contain a path: http://a:1/",
                "http://a:1?x | URL must end after its port: http://a:1?x",
                "unix:// | URL must name a socket file: unix://",
                "unixs:/// | URL must name a socket file: unixs:///",
                "http://a:65536 | URL port must be at most 65535: http://a:65536",
            },
            ignoreLeadingAndTrailingWhitespace = true)
    void errorMessagesMatchGo(String text, String message) {
        String error =
                assertThrows(InvalidValueException.class, () -> MemberUrl.parse(text)).getMessage();
        assertEquals(message.strip(), error.strip());
    }

    @ParameterizedTest
    @CsvSource({
        "HTTP://Stack_1.:2380, http://Stack_1.:2380, Stack_1., Stack_1.:2380",
        "https://[fe80::1%25eth0]:1, https://[fe80::1%25eth0]:1, fe80::1, [fe80::1]:1",
        "http://u:p@a:1, http://u:p@a:1, a, a:1",
        "http://bücher:1, http://b%C3%BCcher:1, xn--bcher-kva, xn--bcher-kva:1",
        "unixs://localhost:2380, unixs://localhost:2380, localhost, localhost",
        "unixs:///run/a b, unixs:///run/a%20b, a b, localhost",
    })
    void textServerNameAndAuthorityAreDerivedAsInGo(
            String input, String text, String serverName, String authority) {
        MemberUrl url = MemberUrl.parse(input);
        assertEquals(
                List.of(text, serverName, authority),
                List.of(url.text(), url.serverName(), url.authority()));
        assertEquals(url, MemberUrl.parse(text));
    }

    @Test
    void listIsSortedAndDeduplicated() {
        assertEquals(
                List.of("http://a:1", "http://b:1"),
                MemberUrl.toStrings(MemberUrl.parseList("http://b:1,http://a:1,http://b:1")));
        assertEquals(List.of(), MemberUrl.parseList(""));
    }
}
