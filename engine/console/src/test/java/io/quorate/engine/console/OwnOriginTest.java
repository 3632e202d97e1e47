package io.quorate.engine.console;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Attributes;
import io.quorate.api.grpc.HttpRequest;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Set;

class OwnOriginTest {
    private final OwnOrigin origin = new OwnOrigin(Set.of("etcd.example"));

    private static HttpRequest post(String fields) {
        return new HttpRequest("POST", "/", List.of(fields.split(" ")), Attributes.EMPTY);
    }

    @Test
    void aNameThatAnybodyCouldPointAtTheMemberIsRefused() {
        for (String host : List.of("localhost:2379", "10.0.0.1", "[::1]:2379", "ETCD.example:1")) {
            origin.requireKnownHost(post("host " + host));
        }
        for (String host : List.of("other.example", "localhost.example", "10.0.0.1.example:1")) {
            assertThrows(Refusal.class, () -> origin.requireKnownHost(post("host " + host)), host);
        }
    }

    @Test
    void aCallNeedsTheHeaderAndTheSameOrigin() {
        String marked = "x-quorate-console 1 host a:1 ";
        origin.requireOwnPage(post(marked + "origin http://a:1"));
        origin.requireOwnPage(post(marked + "sec-fetch-site same-origin"));
        for (String fields :
                List.of(
                        "sec-fetch-site same-origin",
                        marked,
                        marked + "origin http://a:2",
                        marked + "origin null",
                        marked + "sec-fetch-site same-site")) {
            assertThrows(Refusal.class, () -> origin.requireOwnPage(post(fields)), fields);
        }
    }

    @Test
    void nothingOfTheJarIsServedButThePages() {
        for (String path : List.of("/../module-info.class", "/lib/../app.js", "/none.js")) {
            assertThrows(Refusal.class, () -> new Assets().open(path, post("host a"), null), path);
        }
    }
}
