package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.listener.ConfigException;
import io.quorate.engine.front.FrontEnd;
import io.quorate.engine.front.Host;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

class ChosenFrontEndsTest {
    private record Named(String name, boolean followsCors) implements FrontEnd {
        @Override
        public HttpCalls open(Host host) {
            return HttpCalls.NONE;
        }
    }

    private static List<String> chosen(Map<String, Boolean> switches, String... installed) {
        List<FrontEnd> all = Stream.of(installed).<FrontEnd>map(n -> new Named(n, true)).toList();
        return ChosenFrontEnds.choose(all, switches).stream().map(FrontEnd::name).toList();
    }

    @Test
    void whatIsInstalledIsServedUnlessItIsSwitchedOff() {
        assertEquals(List.of("a", "c"), chosen(Map.of("b", false, "c", true), "a", "b", "c"));
    }

    @Test
    void oneThatIsMissingIsMissedOnlyWhenItIsAskedFor() {
        assertEquals(List.of(), chosen(Map.of("v2", false)));
        var refused = assertThrows(ConfigException.class, () -> chosen(Map.of("v2", true)));
        assertTrue(refused.getMessage().startsWith("--enable-v2 is set"), refused::getMessage);
    }

    @Test
    void noneWinsByItsPlace() {
        assertThrows(ConfigException.class, () -> chosen(Map.of(), "v2", "v2"));
    }
}
