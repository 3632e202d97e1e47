package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Redaction;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The value of a flag such as {@code --storage-setting}. Immutable.
 *
 * @param flag the name of the flag, for error messages
 * @param byPlugin the settings of each plugin, sorted by plugin name and key
 */
public record PluginOptions(String flag, Map<String, Map<String, String>> byPlugin) {
    /** Parses valid {@code plugin.key=value} assignments. The last value of a key wins. */
    static PluginOptions parse(String flag, List<String> assignments) {
        Map<String, Map<String, String>> byPlugin = new TreeMap<>();
        for (String text : assignments) {
            int dotIndex = text.indexOf('.');
            int equalsIndex = text.indexOf('=');
            byPlugin.computeIfAbsent(text.substring(0, dotIndex), _ -> new TreeMap<>())
                    .put(
                            text.substring(dotIndex + 1, equalsIndex),
                            text.substring(equalsIndex + 1));
        }
        byPlugin.replaceAll((_, values) -> Collections.unmodifiableMap(values));
        return new PluginOptions(flag, Collections.unmodifiableMap(byPlugin));
    }

    /** Returns the settings of a plugin, which may be empty. */
    public Map<String, String> of(String plugin) {
        return byPlugin.getOrDefault(plugin, Map.of());
    }

    /** Returns the values by {@code plugin.key}. */
    public Map<String, String> byName() {
        Map<String, String> byName = new TreeMap<>();
        byPlugin.forEach((plugin, values) ->
                values.forEach((key, value) -> byName.put(plugin + "." + key, value)));
        return byName;
    }

    /**
     * Rejects the settings of plugins that are not selected.
     *
     * @param kind the kind of plugin, for the error message
     * @param selector the setting that selects the plugins
     * @throws ConfigException if there are any
     */
    public void requireOnly(List<String> selected, String kind, Setting<?> selector) {
        for (String plugin : byPlugin.keySet()) {
            if (selected.contains(plugin)) continue;
            throw new ConfigException(
                    "--%s refers to the %s \"%s\", but %s is \"%s\""
                            .formatted(flag, kind, plugin, selector, String.join(",", selected)));
        }
    }

    /** Lists the keys, and masks the values, which may be secret. */
    @Override
    public String toString() {
        List<String> masked = new ArrayList<>();
        byPlugin.forEach((plugin, values) -> {
            for (String key : values.keySet()) {
                masked.add(plugin + "." + key + "=" + Redaction.MASK);
            }
        });
        return String.join(" ", masked);
    }
}
