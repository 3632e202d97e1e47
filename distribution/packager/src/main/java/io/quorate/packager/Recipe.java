package io.quorate.packager;

import io.quorate.cli.Distribution;

import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The file that describes a distribution; {@code docs/extending/custom-distribution.md} has its
 * keys.
 *
 * @param folder where the file lies, from which its paths count
 * @param name of files, packages, the image and the folder in {@code /opt}
 * @param without modules that are left out, such as {@code backends/xodus}
 * @param plugins each as {@code etcd plugins install} takes it
 */
record Recipe(
        Path folder,
        String name,
        String version,
        Optional<String> product,
        Optional<String> support,
        String license,
        List<Path> licenseTexts,
        List<String> without,
        List<String> plugins,
        List<Distribution.Default> defaults) {
    private static final List<String> KEYS =
            List.of(
                    "name",
                    "version",
                    "product",
                    "support",
                    "license",
                    "license-texts",
                    "without",
                    "plugins",
                    "defaults");

    private static final int DEPTH_MAX = 100;

    /** Takes names and versions that dpkg, rpm and registries of images all take. */
    Recipe {
        if (!name.matches("[a-z][a-z0-9]+(-[a-z0-9]+)*+")) {
            throw new PackException("name is \"" + name + "\"; it must look like acme-store");
        }
        if (!version.matches("[0-9]\\p{Alnum}*([.-]\\p{Alnum}+)*+")) {
            throw new PackException(
                    "version is \"" + version + "\"; it must look like 1.2.0 or 1.2.0-rc.1");
        }
        for (Path text : licenseTexts) {
            if (!Files.isRegularFile(text)) {
                throw new PackException("license-texts names " + text + ", which is no file");
            }
        }
    }

    /**
     * @param baseVersion that of Quorate, for a file that names none
     */
    static Recipe read(Path file, String baseVersion) throws IOException {
        Map<?, ?> keys = map(file.toString(), load(file));
        for (Object key : keys.keySet()) {
            String word = String.valueOf(key);
            if (!KEYS.contains(word)) throw PackException.unknown("key", word, KEYS);
        }
        Path folder = file.toAbsolutePath().getParent();
        return new Recipe(
                folder,
                text(keys, "name").orElse(""),
                text(keys, "version").orElse(baseVersion),
                text(keys, "product"),
                text(keys, "support"),
                text(keys, "license").orElse("Apache-2.0"),
                licenseTexts(folder, texts(keys, "license-texts")),
                texts(keys, "without"),
                texts(keys, "plugins"),
                defaults(map("defaults", keys.get("defaults"))));
    }

    /** What people call it. */
    String title() {
        return product.orElse(name);
    }

    /** Where the image and the packages have it. */
    String home() {
        return "/opt/" + name;
    }

    /** What its programs read when they start. */
    Distribution distribution() {
        List<String> labels = new ArrayList<>();
        product.ifPresent(text -> labels.add("Product: " + text + " " + version));
        support.ifPresent(text -> labels.add("Support: " + text));
        return new Distribution(labels, defaults);
    }

    /** Every scalar stays a text, so that version 1.10 does not become 1.1. */
    private static Object load(Path file) throws IOException {
        if (!Files.isRegularFile(file)) throw new PackException(file + " is no file");
        LoadSettings settings =
                LoadSettings.builder()
                        .setLabel(file.toString())
                        .setSchema(new FailsafeSchema())
                        .build();
        try {
            String text = Files.readString(file);
            checkStructure(file, new ParserImpl(settings, new StreamReader(settings, text)));
            List<Object> documents = new ArrayList<>();
            new Load(settings).loadAllFromString(text).forEach(documents::add);
            if (documents.size() == 1) return documents.getFirst();
            throw new PackException(file + " must be one YAML document, with a name at least");
        } catch (YamlEngineException e) {
            throw new PackException(e.getMessage());
        }
    }

    /** Bounds the depth and the expanded size of the document, since loading is recursive. */
    private static void checkStructure(Path file, ParserImpl events) {
        // Whether each open collection has an anchor.
        Deque<Boolean> anchored = new ArrayDeque<>();
        while (events.hasNext()) {
            Event event = events.next();
            if (event instanceof CollectionStartEvent start) {
                anchored.push(start.getAnchor().isPresent());
            } else if (event instanceof CollectionEndEvent) {
                anchored.pop();
            } else if (event instanceof AliasEvent && anchored.contains(true)) {
                throw new PackException(
                        file + " has an alias inside an anchored list or map; write out its value");
            }
            if (anchored.size() > DEPTH_MAX) {
                throw new PackException(
                        file + " is nested more than " + DEPTH_MAX + " levels deep");
            }
        }
    }

    private static List<Path> licenseTexts(Path folder, List<String> names) {
        try {
            return names.stream().map(folder::resolve).toList();
        } catch (InvalidPathException e) {
            throw new PackException("license-texts has an invalid path: " + e.getReason());
        }
    }

    private static List<Distribution.Default> defaults(Map<?, ?> flags) {
        List<Distribution.Default> defaults = new ArrayList<>();
        for (Object key : flags.keySet()) {
            String flag = line("the name of a default", key);
            List<String> values = texts(flags, flag);
            // On a command line settings are repeated, and other lists have commas.
            if (!flag.endsWith("-setting")) values = List.of(String.join(",", values));
            for (String value : values) defaults.add(new Distribution.Default(flag, value));
        }
        return defaults;
    }

    private static Map<?, ?> map(String what, Object valueOrNull) {
        if (valueOrNull == null) return Map.of();
        if (valueOrNull instanceof Map<?, ?> map) return map;
        throw new PackException(what + " must have lines such as \"name: value\"");
    }

    private static Optional<String> text(Map<?, ?> keys, String key) {
        return Optional.ofNullable(keys.get(key)).map(value -> line(key, value));
    }

    private static List<String> texts(Map<?, ?> keys, String key) {
        if (!(keys.get(key) instanceof List<?> list)) return text(keys, key).stream().toList();
        return list.stream().map(value -> line("each of " + key, value)).toList();
    }

    private static String line(String what, Object value) {
        if (value instanceof String text && text.matches(".*")) return text;
        throw new PackException(what + " must be one line of text");
    }
}
