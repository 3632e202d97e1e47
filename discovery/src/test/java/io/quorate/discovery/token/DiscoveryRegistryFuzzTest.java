package io.quorate.discovery.token;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.InitialCluster;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Fuzz target for the responses of a discovery service, and the members that they list. */
class DiscoveryRegistryFuzzTest {
    private final V2DiscoveryRegistry registry =
            new V2DiscoveryRegistry(null, "http://registry/token", Duration.ZERO);

    @FuzzTarget(allowedExceptions = DiscoveryException.class)
    void response(byte[] input) {
        var response = registry.parseResponse(200, Optional.empty(), new String(input, UTF_8));
        for (V2DiscoveryRegistry.Node node : V2DiscoveryRegistry.childNodes(response.node())) {
            InitialCluster members = InitialCluster.parse(node.value(), "token");
            assertEquals(members, InitialCluster.parse(members.toString(), "token"));
        }
    }

    static List<String> responseSeeds() {
        return List.of(
                """
                {"node":{"key":"/t","nodes":[{"key":"/t/_config"},
                {"key":"/t/a1","value":"a=http://a:1,a=http://a:2","createdIndex":3}]}}
                """,
                "{\"errorCode\":100,\"message\":\"Key not found\",\"cause\":\"/t\",\"index\":7}");
    }
}
