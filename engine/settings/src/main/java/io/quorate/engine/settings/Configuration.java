package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The values of all settings: the defaults, except for those that are set. Immutable.
 *
 * <pre>{@code
 * Configuration config = Configuration.DEFAULT.with(SNAPSHOT_COUNT, 50).with(PRE_VOTE, false);
 * long count = config.get(SNAPSHOT_COUNT);
 * }</pre>
 *
 * <p>As in etcd, a value is checked twice: its syntax when it is set, and its range and consistency
 * with other settings by {@link #validate}.
 */
public final class Configuration {
    /** All settings at their defaults. */
    public static final Configuration DEFAULT = new Configuration(Map.of(), Map.of());

    /** The texts of the settings that are set, in that order. Empty texts are omitted. */
    private final Map<Setting<?>, List<String>> explicitTexts;

    private final Map<Setting<?>, String> defaultOverrides;
    private final Map<Setting<?>, Object> cachedValues = new ConcurrentHashMap<>();

    private Configuration(
            Map<Setting<?>, List<String>> explicitTexts, Map<Setting<?>, String> defaultOverrides) {
        this.explicitTexts = explicitTexts;
        this.defaultOverrides = defaultOverrides;
    }

    /**
     * Returns a copy in which a setting is set. The last value wins, except for plugin settings and
     * feature gates, which accumulate.
     *
     * @param value an object whose string form has the syntax of the flag, or a list of them
     * @throws io.quorate.api.common.InvalidValueException if the syntax is invalid
     */
    public Configuration with(Setting<?> setting, Object value) {
        String text =
                value instanceof List<?> list
                        ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
                        : value.toString();
        setting.validate(text);
        List<String> texts = new ArrayList<>();
        if (setting.type().accumulates()) {
            texts.addAll(explicitTexts.getOrDefault(setting, List.of()));
        }
        if (!text.isEmpty()) texts.add(text);
        Map<Setting<?>, List<String>> copy = new LinkedHashMap<>(explicitTexts);
        copy.put(setting, texts);
        return new Configuration(copy, defaultOverrides);
    }

    /** Returns a copy with other defaults, for a program that runs a specialized member. */
    public Configuration withDefaults(Map<Setting<?>, String> overrides) {
        return new Configuration(explicitTexts, Map.copyOf(overrides));
    }

    /** Returns the argument of {@link #withDefaults}, which may be empty. */
    public Map<Setting<?>, String> defaultOverrides() {
        return defaultOverrides;
    }

    /**
     * Returns the value of a setting. After the first call, this is a hash lookup.
     *
     * @throws ConfigException if the text cannot be converted; never after {@link #validate}
     */
    @SuppressWarnings("unchecked") // A key of the cache has a value of its own type.
    public <T> T get(Setting<T> setting) {
        T value = (T) cachedValues.get(setting);
        if (value != null) return value;
        try {
            // Not computeIfAbsent, because a setting may read others.
            value = setting.read(texts(setting), this);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
        cachedValues.put(setting, value);
        return value;
    }

    /** Returns the value of a setting as it was written, or else its default. */
    public String text(Setting<?> setting) {
        return String.join(",", texts(setting));
    }

    private List<String> texts(Setting<?> setting) {
        List<String> texts = explicitTexts.get(setting);
        if (texts != null) return texts;
        String text = defaultOverrides.getOrDefault(setting, setting.defaultValue());
        return text.isEmpty() ? List.of() : List.of(text);
    }

    /** Returns the settings that are set, in the order in which they were first set. */
    public List<Setting<?>> explicitSettings() {
        return List.copyOf(explicitTexts.keySet());
    }

    /** Returns whether a setting is set, even if to its default or to an empty text. */
    public boolean isSet(Setting<?> setting) {
        return explicitTexts.containsKey(setting);
    }

    /** Returns whether a setting is set to a text that is not empty. */
    public boolean hasValue(Setting<?> setting) {
        return isSet(setting) && !texts(setting).isEmpty();
    }

    /**
     * Runs the checks of settings, in the given order.
     *
     * @throws ConfigException for the first invalid one; the message is meant for the operator
     */
    public void validate(Setting<?>... settings) {
        for (Setting<?> setting : settings) setting.check(this);
    }

    /** Like {@link #validate}, for all settings. */
    public void validateAll() {
        SettingCatalog.ALL.forEach(this::validate);
    }
}
