package io.quorate.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

class EndpointSelectorTest {
    private static final MemberEndpoint A = new MemberEndpoint(0, 0, "a", 1);
    private static final MemberEndpoint B = new MemberEndpoint(0, 0, "b", 1);
    private static final MemberEndpoint FALLBACK = new MemberEndpoint(1, 0, "last", 1);

    @ParameterizedTest
    @Tag("GT-02")
    @CsvSource({
        "127.0.0.1:2379, 127.0.0.1:2379",
        "http://127.0.0.1:2379, 127.0.0.1:2379",
        "https://a.example.com:1/path, a.example.com:1",
        "[::1]:2379, [::1]:2379"
    })
    void endpointIsParsedWithOrWithoutScheme(String endpoint, String expected) {
        assertEquals(expected, MemberEndpoint.parse(endpoint).toString());
    }

    @ParameterizedTest
    @Tag("GT-02")
    @ValueSource(strings = {"localhost", "infra0.example.com", "a:b", "a:65536", "::1:2379", ""})
    void malformedEndpointIsRejected(String endpoint) {
        assertEquals(
                "error parsing endpoint \"" + endpoint + "\"",
                assertThrows(IllegalArgumentException.class, () -> MemberEndpoint.parse(endpoint))
                        .getMessage());
    }

    @Test
    @Tag("GT-04")
    @Tag("SD-61")
    void lowestPriorityComesFirstAndUnweightedEndpointsRotate() {
        EndpointSelector selector = new EndpointSelector(List.of(FALLBACK, A, B), new Random(1));
        assertEquals(List.of(A, B, FALLBACK), selector.candidates());
        assertEquals(List.of(B, A, FALLBACK), selector.candidates());
        selector.deactivate(A);
        assertEquals(List.of(B, FALLBACK, A), selector.candidates());
        selector.deactivate(B);
        selector.deactivate(FALLBACK);
        assertEquals(List.of(FALLBACK, A, B), selector.candidates());
        selector.reactivate(B);
        assertEquals(B, selector.candidates().getFirst());
    }

    @Test
    @Tag("GT-04")
    void selectionIsProportionalToWeight() {
        MemberEndpoint heavyEndpoint = new MemberEndpoint(0, 30, "heavy", 1);
        MemberEndpoint lightEndpoint = new MemberEndpoint(0, 10, "light", 1);
        EndpointSelector selector =
                new EndpointSelector(List.of(A, lightEndpoint, heavyEndpoint), new Random(1));
        Map<MemberEndpoint, Integer> selections = new HashMap<>();
        for (int i = 0; i < 10_000; i++) {
            selections.merge(selector.candidates().getFirst(), 1, Integer::sum);
        }
        assertEquals(7_425, selections.get(heavyEndpoint), 200);
        assertEquals(2_475, selections.get(lightEndpoint), 200);
        assertTrue(selections.get(A) > 0 && selections.get(A) < 200, selections::toString);
    }
}
