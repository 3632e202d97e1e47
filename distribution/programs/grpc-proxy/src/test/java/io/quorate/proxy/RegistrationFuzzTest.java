package io.quorate.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for the endpoints that proxies register under the resolver prefix. */
class RegistrationFuzzTest {
    @FuzzTarget(maxLength = 256, saveGeneratedInputs = false)
    void endpoint(byte[] input) {
        Registration.parseEndpoint(new String(input, UTF_8))
                .ifPresent(member -> member.toByteArray());
    }

    static List<String> endpointSeeds() {
        return List.of("{\"Op\":0,\"Addr\":\"a:1\",\"Metadata\":\"{\\\"name\\\":\\\"a\\\"}\"}");
    }
}
