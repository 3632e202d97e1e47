package io.quorate.spring;

import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reads {@code quorate.member.*} by Spring's rules for a property: any spelling names the same
 * flag, and the first source that has a flag decides. Spring's rules for a map would treat {@code
 * data-dir} and {@code DATA_DIR} as two keys, and split a plugin's setting at its commas.
 */
final class MemberFlags {
    /**
     * The value of one flag.
     *
     * @param texts the elements of a list, or else the one text
     */
    record Value(List<String> texts, boolean isList) {}

    private static final ConfigurationPropertyName PREFIX =
            ConfigurationPropertyName.of("quorate.member");

    /** The index of a value that is not an element of a list. */
    private static final int SCALAR = -1;

    private MemberFlags() {}

    static boolean isAnySet(Environment environment) {
        return !read(environment, List.of(), flag -> false).isEmpty();
    }

    /**
     * Returns the flags by name. An empty value hides those of later sources, and is then omitted
     * unless its default is unsafe.
     *
     * @param knownFlags the server's spellings. The server reports any other name
     * @param keepsEmpty tests whether the server must see the empty value of a flag
     */
    static Map<String, Value> read(
            Environment environment, List<String> knownFlags, Predicate<String> keepsEmpty) {
        Map<String, String> spellings = new HashMap<>();
        knownFlags.forEach(flag -> spellings.put(flag.replace("-", ""), flag));
        Function<String, String> spell =
                name -> spellings.computeIfAbsent(name.replace("-", ""), unknown -> name);
        Map<String, SortedMap<Integer, ConfigurationProperty>> found = new LinkedHashMap<>();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource names) {
                propertiesIn(names, spell).forEach(found::putIfAbsent);
            }
        }

        Map<String, Value> flags = new LinkedHashMap<>();
        found.forEach((flag, elements) -> {
            List<String> texts =
                    elements.values().stream()
                            .map(property -> QuorateProperties.resolve(property, environment))
                            .map(text -> trim(flag, text))
                            .filter(text -> !text.isEmpty())
                            .toList();
            if (!texts.isEmpty() || keepsEmpty.test(flag)) {
                flags.put(flag, new Value(texts, texts.isEmpty() || elements.lastKey() != SCALAR));
            }
        });
        return flags;
    }

    /** Spring trims the elements of a comma-separated list. A plugin's setting is no such list. */
    private static String trim(String flag, String text) {
        return flag.endsWith("-setting") ? text.strip() : text.strip().replaceAll("\\s*,\\s*", ",");
    }

    private static Map<String, SortedMap<Integer, ConfigurationProperty>> propertiesIn(
            IterableConfigurationPropertySource source, Function<String, String> spell) {
        Map<String, SortedMap<Integer, ConfigurationProperty>> found = new LinkedHashMap<>();
        for (ConfigurationPropertyName name : source) {
            ConfigurationProperty property =
                    PREFIX.isAncestorOf(name) ? source.getConfigurationProperty(name) : null;
            if (property == null) continue;
            List<String> words = new ArrayList<>();
            for (int i = PREFIX.getNumberOfElements(); i < name.getNumberOfElements(); i++) {
                words.add(name.getElement(i, Form.DASHED));
            }
            int index =
                    words.size() > 1 && words.getLast().matches("\\d{1,9}")
                            ? Integer.parseInt(words.removeLast())
                            : SCALAR;
            found.computeIfAbsent(spell.apply(String.join("-", words)), flag -> new TreeMap<>())
                    .put(index, property);
        }
        return found;
    }
}
