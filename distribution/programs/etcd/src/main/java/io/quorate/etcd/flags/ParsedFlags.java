package io.quorate.etcd.flags;

import io.quorate.api.common.GoFormat;
import io.quorate.api.http.server.ConfigException;
import io.quorate.etcd.flags.ServerFlag.Type;
import io.quorate.etcd.format.GoDurations;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The values of all flags, falling back to the defaults for those that are not set. Not
 * thread-safe.
 */
public final class ParsedFlags {
    private final Map<String, String> explicitValues = new LinkedHashMap<>();
    private final Map<String, Map<String, Map<String, String>>> settingsByFlag = new TreeMap<>();

    /**
     * Overrides of the defaults in {@link ServerFlags}, for subcommands that run a specialized
     * member.
     */
    private Map<String, String> defaultOverrides = Map.of();

    /** Overrides the defaults of flags, by name. */
    public void overrideDefaults(Map<String, String> overrides) {
        defaultOverrides = overrides;
    }

    public Map<String, String> defaultOverrides() {
        return defaultOverrides;
    }

    /**
     * Sets a flag. The last value wins, except for plugin settings and feature gates, which
     * accumulate.
     *
     * @throws io.quorate.api.common.InvalidValueException if the value is invalid for the flag's
     *     type
     */
    public void set(ServerFlag flag, String text) {
        flag.type().canonicalize(text);
        explicitValues.merge(
                flag.name(),
                text,
                (earlier, later) ->
                        flag.type() == Type.FEATURE_GATES ? earlier + "," + later : later);
        if (flag.type() == Type.SETTINGS && !text.isEmpty()) {
            int dotIndex = text.indexOf('.');
            int equalsIndex = text.indexOf('=');
            settingsByFlag
                    .computeIfAbsent(flag.name(), name -> new TreeMap<>())
                    .computeIfAbsent(text.substring(0, dotIndex), plugin -> new TreeMap<>())
                    .put(
                            text.substring(dotIndex + 1, equalsIndex),
                            text.substring(equalsIndex + 1));
        }
    }

    /** Returns the names of the flags that were set, in the order in which they were set. */
    public Set<String> explicitFlagNames() {
        return explicitValues.keySet();
    }

    public boolean isSet(String name) {
        return explicitValues.containsKey(name);
    }

    public String string(String name) {
        String text = explicitValues.getOrDefault(name, defaultOverrides.get(name));
        return text == null ? ServerFlags.get(name).defaultValue() : text;
    }

    public boolean bool(String name) {
        return GoFormat.parseBool(string(name));
    }

    public long integer(String name) {
        return GoFormat.parseInt(string(name), 0);
    }

    public Duration duration(String name) {
        String text = string(name);
        return text.isEmpty() ? Duration.ZERO : GoDurations.parse(text);
    }

    /** Returns the comma-separated elements of a value, without duplicates. */
    public List<String> list(String name) {
        String text = string(name);
        return text.isEmpty()
                ? List.of()
                : new ArrayList<>(new LinkedHashSet<>(Arrays.asList(text.split(","))));
    }

    /**
     * Returns the settings of the selected plugin.
     *
     * @param kind the plugin kind, for error messages
     * @param selectingFlag the flag that selects the plugin
     * @throws ConfigException if there are settings for another plugin
     */
    public Map<String, String> pluginSettings(
            String plugin, String settingsFlag, String kind, String selectingFlag) {
        Map<String, Map<String, String>> byPlugin = settings(settingsFlag);
        for (String configuredPlugin : byPlugin.keySet()) {
            if (configuredPlugin.equals(plugin)) continue;
            throw new ConfigException(
                    "--%s refers to the %s \"%s\", but --%s is \"%s\""
                            .formatted(
                                    settingsFlag, kind, configuredPlugin, selectingFlag, plugin));
        }
        return byPlugin.getOrDefault(plugin, Map.of());
    }

    /** Returns the values of a settings flag, by plugin name. */
    public Map<String, Map<String, String>> settings(String name) {
        return settingsByFlag.getOrDefault(name, Map.of());
    }
}
