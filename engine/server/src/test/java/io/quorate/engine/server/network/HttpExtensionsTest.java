package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.HttpExtension;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

class HttpExtensionsTest {
    private record FakeExtension(String name, boolean allowsCors) implements HttpExtension {
        @Override
        public HttpHandler open(ExtensionHost host) {
            return HttpHandler.NONE;
        }
    }

    private static List<String> selected(Map<String, Boolean> enabled, String... installed) {
        List<HttpExtension> all =
                Stream.of(installed).<HttpExtension>map(n -> new FakeExtension(n, true)).toList();
        return HttpExtensions.select(all, enabled).stream().map(HttpExtension::name).toList();
    }

    @Test
    void installedExtensionIsServedUnlessDisabled() {
        assertEquals(List.of("a", "c"), selected(Map.of("b", false, "c", true), "a", "b", "c"));
    }

    @Test
    void missingExtensionFailsOnlyIfExplicitlyEnabled() {
        assertEquals(List.of(), selected(Map.of("v2", false)));
        var rejected = assertThrows(ConfigException.class, () -> selected(Map.of("v2", true)));
        assertTrue(rejected.getMessage().startsWith("--enable-v2 is set"), rejected::getMessage);
    }

    @Test
    void duplicateExtensionIsRejected() {
        assertThrows(ConfigException.class, () -> selected(Map.of(), "v2", "v2"));
    }
}
