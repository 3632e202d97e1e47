package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.http.HttpHandler;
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

    private static List<String> selectedNames(
            Map<String, Boolean> enabledByName, String... installedNames) {
        List<HttpExtension> extensions =
                Stream.of(installedNames)
                        .<HttpExtension>map(n -> new FakeExtension(n, true))
                        .toList();
        return HttpExtensions.selectEnabled(extensions, enabledByName).stream()
                .map(HttpExtension::name)
                .toList();
    }

    @Test
    void installedExtensionIsServedUnlessDisabled() {
        assertEquals(
                List.of("a", "c"), selectedNames(Map.of("b", false, "c", true), "a", "b", "c"));
    }

    @Test
    void missingExtensionFailsOnlyIfExplicitlyEnabled() {
        assertEquals(List.of(), selectedNames(Map.of("v2", false)));
        var thrown = assertThrows(ConfigException.class, () -> selectedNames(Map.of("v2", true)));
        assertTrue(thrown.getMessage().startsWith("--enable-v2 needs"), thrown::getMessage);
        assertTrue(
                thrown.getMessage().contains("io.quorate:quorate-engine-v2"), thrown::getMessage);
    }

    @Test
    void duplicateExtensionIsRejected() {
        assertThrows(ConfigException.class, () -> selectedNames(Map.of(), "v2", "v2"));
    }
}
