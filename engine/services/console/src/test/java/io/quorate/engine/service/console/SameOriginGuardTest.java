package io.quorate.engine.service.console;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Attributes;
import io.quorate.api.http.HttpRequest;
import io.quorate.engine.service.console.query.ConsoleException;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Set;

class SameOriginGuardTest {
    private final SameOriginGuard guard = new SameOriginGuard(Set.of("etcd.example"));

    private static HttpRequest post(String headers) {
        return new HttpRequest("POST", "/", List.of(headers.split(" ")), Attributes.EMPTY);
    }

    @Test
    void unknownHostNameIsRejected() {
        for (String host : List.of("localhost:2379", "10.0.0.1", "[::1]:2379", "ETCD.example:1")) {
            guard.requireKnownHost(post("host " + host));
        }
        for (String host : List.of("other.example", "localhost.example", "10.0.0.1.example:1")) {
            assertThrows(
                    ConsoleException.class,
                    () -> guard.requireKnownHost(post("host " + host)),
                    host);
        }
    }

    @Test
    void requestRequiresConsoleHeaderAndSameOrigin() {
        String consoleHeaders = "x-quorate-console 1 host a:1 ";
        guard.requireSameOrigin(post(consoleHeaders + "origin http://a:1"));
        guard.requireSameOrigin(post(consoleHeaders + "sec-fetch-site same-origin"));
        for (String headers :
                List.of(
                        "sec-fetch-site same-origin",
                        consoleHeaders,
                        consoleHeaders + "origin http://a:2",
                        consoleHeaders + "origin null",
                        consoleHeaders + "sec-fetch-site same-site")) {
            assertThrows(
                    ConsoleException.class, () -> guard.requireSameOrigin(post(headers)), headers);
        }
    }

    @Test
    void onlyConsoleAssetsAreServedFromJar() {
        for (String path : List.of("/../module-info.class", "/lib/../app.js", "/none.js")) {
            assertThrows(
                    ConsoleException.class,
                    () -> new StaticAssets("Quorate").open(path, post("host a"), null),
                    path);
        }
    }
}
