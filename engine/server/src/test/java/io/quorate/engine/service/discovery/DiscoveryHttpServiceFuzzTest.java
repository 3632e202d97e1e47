package io.quorate.engine.service.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Fuzz target for the paths, forms and query parameters of the discovery service. */
class DiscoveryHttpServiceFuzzTest {
    private static final String TOKEN = "0123456789abcdef".repeat(2);

    /**
     * Each line is a method, a path and a form, separated by spaces. {@code ~} stands for a token.
     */
    @FuzzTarget(maxLength = 1024)
    void requests(byte[] input) {
        var store = new DiscoveryServiceTest.InMemoryTokenStore();
        store.create(TOKEN, 3, Duration.ofDays(1));
        var service = new DiscoveryService(store, TokenLimits.DEFAULT, () -> 0);
        for (String line : new String(input, UTF_8).split("\n")) {
            String[] parts = line.split(" ", 3);
            if (parts.length < 3) continue;
            Map<String, String> form = DiscoveryHttpService.parseForm(parts[2]);
            service.handle(
                    new DiscoveryService.Request(
                            parts[0],
                            parts[1].replace("~", TOKEN),
                            name -> form.getOrDefault(name, ""),
                            "10.0.0.1",
                            "http://registry"));
        }
    }

    static List<String> requestsSeeds() {
        return List.of(
                "POST /new size=05\nGET /~/_config/size \nGET /health ",
                """
                PUT /~/a1 prevExist=false&value=a%3Dhttp%3A%2F%2Fa%3A2380
                GET /~ wait=true&waitIndex=2
                GET /~/ recursive=true
                DELETE /~/a1 a=b+c
                """);
    }
}
