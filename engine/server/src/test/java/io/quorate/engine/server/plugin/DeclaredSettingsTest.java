package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

class DeclaredSettingsTest {
    private static DeclaredSettings plugin(Consumer<Settings> declaration) {
        var plugin =
                new Plugin() {
                    @Override
                    public String name() {
                        return "acme";
                    }

                    @Override
                    public String description() {
                        return "";
                    }

                    @Override
                    public void checkSettings(Settings settings) {
                        declaration.accept(settings);
                    }
                };
        return new DeclaredSettings("audit", plugin, Optional.empty());
    }

    private static final DeclaredSettings DECLARING =
            plugin(settings -> {
                settings.getByteSize("cache-bytes", 1, 1, 100);
                String password = settings.getSecret("password");
                settings.rejectUnknown();
                if (password.isEmpty()) throw new IllegalArgumentException("password is required");
            });

    @Test
    void onlySecretsAndUndeclaredSettingsAreMasked() {
        assertEquals("7", DeclaredSettings.display(List.of(DECLARING), "cache-bytes", "7"));
        assertEquals("***", DeclaredSettings.display(List.of(DECLARING), "password", "x"));
        assertEquals("***", DeclaredSettings.display(List.of(DECLARING), "pasword", "x"));
        assertEquals("***", DeclaredSettings.display(List.of(plugin(_ -> {})), "cache-bytes", "7"));
    }

    @Test
    void defaultsMayLackRequiredSettingsButNotHaveWrongOnes() {
        assertTrue(DECLARING.checkEach(Map.of("cache-bytes", "7")));
        assertThrows(ConfigException.class, () -> DECLARING.check(Map.of("cache-bytes", "7")));
        assertThrows(
                ConfigException.class, () -> DECLARING.checkEach(Map.of("cache-bytes", "101")));
        assertThrows(ConfigException.class, () -> DECLARING.checkEach(Map.of("cash-bytes", "7")));
        assertFalse(plugin(_ -> {}).check(Map.of("anything", "7")));
    }

    @Test
    void everyBuiltInPluginDeclaresItsSettings() {
        PluginRegistry plugins = PluginRegistry.load(Optional.empty());
        List<DeclaredSettings> builtIn =
                plugins.settingsFlags().stream()
                        .flatMap(flag -> plugins.declaredSettings(flag).stream())
                        .filter(each ->
                                !each.plugin()
                                        .getClass()
                                        .getName()
                                        .startsWith("io.quorate.engine."))
                        .toList();
        assertTrue(builtIn.size() > 5, builtIn::toString);
        builtIn.forEach(each -> assertTrue(each.definitions().isPresent(), each.owner()));
    }
}
