package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Redaction;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Settings.Definition;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The settings that a plugin declares in {@link Plugin#checkSettings}. Thread-safe.
 *
 * @param kind the kind of the plugin, as in messages
 * @param part the part that a storage plugin is asked about; empty for other plugins
 */
public record DeclaredSettings(String kind, Plugin plugin, Optional<Part> part) {
    /** Returns one instance for each part of a storage plugin, and one for any other plugin. */
    static List<DeclaredSettings> of(String kind, Plugin plugin) {
        if (!(plugin instanceof StorageProvider storage)) {
            return List.of(new DeclaredSettings(kind, plugin, Optional.empty()));
        }
        List<DeclaredSettings> parts = new ArrayList<>();
        for (Part part : new TreeSet<>(storage.parts())) {
            parts.add(new DeclaredSettings(kind, plugin, Optional.of(part)));
        }
        return parts;
    }

    /** Returns the plugin and the part, such as {@code raft log file}. */
    public String owner() {
        return part.map(PluginRegistry::displayName).orElse(kind) + " " + plugin.name();
    }

    /** Returns what precedes a key on the command line, such as {@code file.log.}. */
    public String keyPrefix() {
        return plugin.name()
                + "."
                + part.map(each -> each.name().toLowerCase(Locale.ROOT) + ".").orElse("");
    }

    /** Returns the declarations, or empty if the plugin does not declare its settings. */
    public Optional<List<Definition>> definitions() {
        var settings = new Settings(owner(), Map.of());
        try {
            declareIn(settings);
        } catch (ConfigException e) {
            // Required values are missing, which a plugin reports after it has read all settings.
        }
        return settings.isComplete() ? Optional.of(settings.definitions()) : Optional.empty();
    }

    /**
     * Checks a complete set of values.
     *
     * @return false if the plugin does not declare its settings
     * @throws ConfigException if a setting is unknown, invalid or missing
     */
    public boolean check(Map<String, String> values) {
        var settings = new Settings(owner(), applicable(values));
        declareIn(settings);
        return settings.isComplete();
    }

    /** Like {@link #check}, but checks only each key and value, because others may be added. */
    public boolean checkEach(Map<String, String> values) {
        if (definitions().isEmpty()) return false;
        var settings = new Settings(owner(), applicable(values));
        try {
            declareIn(settings);
        } catch (ConfigException e) {
            if (!settings.isComplete()) throw e;
        }
        return true;
    }

    /** Returns the values that reach the plugin or its part, under the keys that it reads. */
    public Map<String, String> applicable(Map<String, String> values) {
        return part.map(each -> settingsForPart(values, each)).orElse(values);
    }

    /** Returns a value for display. It is masked unless it is declared, and not as a secret. */
    public static String display(List<DeclaredSettings> readers, String key, String value) {
        List<Definition> matches = new ArrayList<>();
        for (DeclaredSettings reader : readers) {
            var keys = reader.applicable(Map.of(key, value)).keySet();
            for (Definition definition : reader.definitions().orElse(List.of())) {
                if (keys.contains(definition.key())) matches.add(definition);
            }
        }
        boolean isPublic = !matches.isEmpty() && matches.stream().noneMatch(Definition::isSecret);
        return isPublic ? Redaction.maskUrlCredentials(value) : Redaction.MASK;
    }

    private void declareIn(Settings settings) {
        PluginCalls.configure(
                kind,
                plugin,
                () -> {
                    if (part.isEmpty()) plugin.checkSettings(settings);
                    else ((StorageProvider) plugin).checkSettings(part.get(), settings);
                    return settings;
                });
    }

    /**
     * Selects the settings for one part. {@code log.x} and {@code state.x} apply to only that part,
     * under the name {@code x}; all others apply to both.
     */
    public static Map<String, String> settingsForPart(Map<String, String> values, Part part) {
        Map<String, String> result = new TreeMap<>();
        values.forEach((key, value) -> {
            boolean isLogSetting = key.startsWith("log.");
            boolean isStateSetting = key.startsWith("state.");
            boolean applies =
                    isLogSetting ? part == Part.LOG : !isStateSetting || part == Part.STATE;
            if (applies) {
                result.put(
                        isLogSetting || isStateSetting ? key.substring(key.indexOf('.') + 1) : key,
                        value);
            }
        });
        return result;
    }
}
