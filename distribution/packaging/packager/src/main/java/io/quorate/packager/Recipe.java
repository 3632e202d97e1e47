package io.quorate.packager;

import io.quorate.cli.system.DistributionConfig;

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
 * @param directory where the file lies, from which its paths count
 * @param name of files, packages, the image and the folder in {@code /opt}
 * @param without modules that are left out, such as {@code backends/xodus}
 * @param plugins each as {@code etcd plugins install} takes it
 */
record Recipe(
        Path directory,
        String name,
        String version,
        Optional<String> product,
        Optional<String> support,
        String license,
        List<Path> licenseTexts,
        List<String> without,
        List<String> plugins,
        List<DistributionConfig.Default> defaults) {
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

    private static final int MAX_DEPTH = 100;

    /** Takes names and versions that dpkg, rpm and registries of images all take. */
    Recipe {
        if (!name.matches("[a-z][a-z0-9]+(-[a-z0-9]+)*+")) {
            throw new PackagingException("name is \"" + name + "\"; it must look like acme-store");
        }
        if (!version.matches("[0-9]\\p{Alnum}*([.-]\\p{Alnum}+)*+")) {
            throw new PackagingException(
                    "version is \"" + version + "\"; it must look like 1.2.0 or 1.2.0-rc.1");
        }
        for (Path licenseFile : licenseTexts) {
            if (!Files.isRegularFile(licenseFile)) {
                throw new PackagingException(
                        "license-texts names " + licenseFile + ", which is no file");
            }
        }
    }

    /**
     * @param baseVersion that of Quorate, for a file that names none
     */
    static Recipe read(Path file, String baseVersion) throws IOException {
        Map<?, ?> yaml = asMap(file.toString(), load(file));
        for (Object key : yaml.keySet()) {
            String name = String.valueOf(key);
            if (!KEYS.contains(name)) throw PackagingException.unknown("key", name, KEYS);
        }
        Path directory = file.toAbsolutePath().getParent();
        return new Recipe(
                directory,
                licenseFile(yaml, "name").orElse(""),
                licenseFile(yaml, "version").orElse(baseVersion),
                licenseFile(yaml, "product"),
                licenseFile(yaml, "support"),
                licenseFile(yaml, "license").orElse("Apache-2.0"),
                licenseTexts(directory, stringList(yaml, "license-texts")),
                stringList(yaml, "without"),
                stringList(yaml, "plugins"),
                defaults(asMap("defaults", yaml.get("defaults"))));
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
    DistributionConfig distribution() {
        List<String> labels = new ArrayList<>();
        product.ifPresent(licenseFile -> labels.add("Product: " + licenseFile + " " + version));
        support.ifPresent(licenseFile -> labels.add("Support: " + licenseFile));
        return new DistributionConfig(labels, defaults);
    }

    /** Every scalar stays a text, so that version 1.10 does not become 1.1. */
    private static Object load(Path file) throws IOException {
        if (!Files.isRegularFile(file)) throw new PackagingException(file + " is no file");
        LoadSettings settings =
                LoadSettings.builder()
                        .setLabel(file.toString())
                        .setSchema(new FailsafeSchema())
                        .build();
        try {
            String licenseFile = Files.readString(file);
            checkStructure(file, new ParserImpl(settings, new StreamReader(settings, licenseFile)));
            List<Object> documents = new ArrayList<>();
            new Load(settings).loadAllFromString(licenseFile).forEach(documents::add);
            if (documents.size() == 1) return documents.getFirst();
            throw new PackagingException(file + " must be one YAML document, with a name at least");
        } catch (YamlEngineException e) {
            throw new PackagingException(e.getMessage());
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
                throw new PackagingException(
                        file + " has an alias inside an anchored list or map; write out its value");
            }
            if (anchored.size() > MAX_DEPTH) {
                throw new PackagingException(
                        file + " is nested more than " + MAX_DEPTH + " levels deep");
            }
        }
    }

    private static List<Path> licenseTexts(Path directory, List<String> names) {
        try {
            return names.stream().map(directory::resolve).toList();
        } catch (InvalidPathException e) {
            throw new PackagingException("license-texts has an invalid path: " + e.getReason());
        }
    }

    private static List<DistributionConfig.Default> defaults(Map<?, ?> flags) {
        List<DistributionConfig.Default> defaults = new ArrayList<>();
        for (Object key : flags.keySet()) {
            String flag = singleLine("the name of a default", key);
            List<String> values = stringList(flags, flag);
            // On a command line settings are repeated, and other lists have commas.
            if (!flag.endsWith("-setting")) values = List.of(String.join(",", values));
            for (String value : values) defaults.add(new DistributionConfig.Default(flag, value));
        }
        return defaults;
    }

    private static Map<?, ?> asMap(String description, Object value) {
        if (value == null) return Map.of();
        if (value instanceof Map<?, ?> map) return map;
        throw new PackagingException(description + " must have lines such as \"name: value\"");
    }

    private static Optional<String> licenseFile(Map<?, ?> yaml, String key) {
        return Optional.ofNullable(yaml.get(key)).map(value -> singleLine(key, value));
    }

    private static List<String> stringList(Map<?, ?> yaml, String key) {
        if (!(yaml.get(key) instanceof List<?> list)) {
            return licenseFile(yaml, key).stream().toList();
        }
        return list.stream().map(value -> singleLine("each of " + key, value)).toList();
    }

    private static String singleLine(String description, Object value) {
        if (value instanceof String licenseFile && licenseFile.matches(".*")) return licenseFile;
        throw new PackagingException(description + " must be one line of text");
    }
}
