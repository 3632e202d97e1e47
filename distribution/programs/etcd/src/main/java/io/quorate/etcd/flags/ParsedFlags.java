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

/** What the flags were set to, and their defaults where they were not. Used by one thread. */
public final class ParsedFlags {
    private final Map<String, String> explicit = new LinkedHashMap<>();
    private final Map<String, Map<String, Map<String, String>>> settings = new TreeMap<>();

    /** Other defaults than the table's, for a program that is a member with these. */
    private Map<String, String> defaults = Map.of();

    /** From now on flags that were not set have these values, by name. */
    public void overrideDefaults(Map<String, String> overrides) {
        defaults = overrides;
    }

    public Map<String, String> defaultOverrides() {
        return defaults;
    }

    /**
     * The last of several values counts, but for settings, which add up.
     *
     * @throws io.quorate.api.common.InvalidValueException for text that is not of the flag's type
     */
    public void set(ServerFlag flag, String text) {
        flag.type().canonicalize(text);
        explicit.put(flag.name(), text);
        if (flag.type() == Type.SETTINGS && !text.isEmpty()) {
            int dot = text.indexOf('.');
            int equals = text.indexOf('=');
            settings.computeIfAbsent(flag.name(), name -> new TreeMap<>())
                    .computeIfAbsent(text.substring(0, dot), plugin -> new TreeMap<>())
                    .put(text.substring(dot + 1, equals), text.substring(equals + 1));
        }
    }

    /** Names of the flags that were set, in that order. */
    public Set<String> names() {
        return explicit.keySet();
    }

    public boolean isSet(String name) {
        return explicit.containsKey(name);
    }

    public String string(String name) {
        String text = explicit.getOrDefault(name, defaults.get(name));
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

    /** The parts between commas, without doubles. */
    public List<String> list(String name) {
        String text = string(name);
        return text.isEmpty()
                ? List.of()
                : new ArrayList<>(new LinkedHashSet<>(Arrays.asList(text.split(","))));
    }

    /**
     * What a flag sets for the one plugin of its kind.
     *
     * @param kind what people call it
     * @param selectingFlag the flag that names the plugin
     * @throws ConfigException for settings of another plugin
     */
    public Map<String, String> pluginSettings(
            String plugin, String name, String kind, String selectingFlag) {
        Map<String, Map<String, String>> byPlugin = settings(name);
        for (String other : byPlugin.keySet()) {
            if (other.equals(plugin)) continue;
            throw new ConfigException(
                    "--%s is about the %s \"%s\", but --%s is \"%s\""
                            .formatted(name, kind, other, selectingFlag, plugin));
        }
        return byPlugin.getOrDefault(plugin, Map.of());
    }

    /** What a flag sets for plugins, by plugin. */
    public Map<String, Map<String, String>> settings(String name) {
        return settings.getOrDefault(name, Map.of());
    }
}
