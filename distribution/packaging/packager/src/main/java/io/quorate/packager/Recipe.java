package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.Product;
import io.quorate.api.common.TextFiles;
import io.quorate.cli.system.DistributionConfig;

import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Tag;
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
import java.util.TreeMap;

/**
 * The parsed YAML file that describes a distribution; {@code docs/extending/custom-distribution.md}
 * documents its keys.
 *
 * @param directory the directory of the file, against which relative paths are resolved
 * @param name the name of the artifacts, packages, image and directory under {@code /opt}
 * @param excludedModules the modules to remove, named as described in {@link ModuleRemover}
 * @param plugins the plugins to add, each an argument of {@code etcd plugins install}
 * @param jdkModules the modules to add to the Java runtime
 * @param identity the names and the ports
 * @param files the files and directories to add, by their paths in the installation
 * @param documentationUrl what precedes the paths in the alerts' links; may be empty
 */
record Recipe(
        Path directory,
        String name,
        String version,
        Optional<String> product,
        Optional<String> support,
        String license,
        List<Path> licenseFiles,
        List<String> excludedModules,
        List<String> plugins,
        List<String> jdkModules,
        List<DistributionConfig.Default> defaults,
        Product identity,
        Map<String, Path> files,
        List<String> jvmOptions,
        String documentationUrl) {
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
                    "jdk-modules",
                    "defaults",
                    "names",
                    "ports",
                    "files",
                    "jvm-options",
                    "documentation-url");

    private static final int MAX_DEPTH = 100;
    private static final int MAX_BYTES = 1 << 20;

    /** Accepts only names and versions that are valid for dpkg, rpm and image registries. */
    Recipe {
        if (!name.matches("[a-z][a-z0-9]+(-[a-z0-9]+)*+")) {
            throw new PackagingException(
                    "invalid name \""
                            + name
                            + "\"; it must look like acme-store: lower-case letters, digits and single hyphens, starting with a letter and a letter or digit");
        }
        if (!version.matches("[0-9]\\p{Alnum}*([.-]\\p{Alnum}+)*+")) {
            throw new PackagingException(
                    "invalid version \"" + version + "\"; it must look like 1.2.0 or 1.2.0-rc.1");
        }
        for (Path licenseFile : licenseFiles) {
            if (!Files.isRegularFile(licenseFile)) {
                throw new PackagingException("license-texts: " + licenseFile + " is not a file");
            }
        }
    }

    /**
     * Reads and validates a recipe.
     *
     * @param baseVersion Quorate's version, used if the recipe has none
     */
    static Recipe read(Path file, String baseVersion) throws IOException {
        Map<?, ?> yaml = asMap(file.toString(), loadYaml(file));
        requireKnownKeys(yaml, KEYS);
        Path directory = requireNonNull(file.toAbsolutePath().getParent());
        String name = optionalString(yaml, "name").orElse("");
        String version = optionalString(yaml, "version").orElse(baseVersion);
        String title = optionalString(yaml, "product").orElse(name);
        return new Recipe(
                directory,
                name,
                version,
                optionalString(yaml, "product"),
                optionalString(yaml, "support"),
                optionalString(yaml, "license").orElse("Apache-2.0"),
                licenseFiles(directory, stringList(yaml, "license-texts")),
                stringList(yaml, "without"),
                stringList(yaml, "plugins"),
                stringList(yaml, "jdk-modules"),
                defaults(asMap("defaults", yaml.get("defaults"))),
                Renaming.parse(
                        title,
                        version,
                        asMap("names", yaml.get("names")),
                        asMap("ports", yaml.get("ports"))),
                addedFiles(directory, asMap("files", yaml.get("files"))),
                jvmOptions(stringList(yaml, "jvm-options")),
                optionalString(yaml, "documentation-url").map(Recipe::documentationUrl).orElse(""));
    }

    static void requireKnownKeys(Map<?, ?> yaml, List<String> keys) {
        for (Object key : yaml.keySet()) {
            String name = String.valueOf(key);
            if (!keys.contains(name)) throw PackagingException.unknownName("key", name, keys);
        }
    }

    /** Returns the display name. */
    String displayName() {
        return product.orElse(name);
    }

    /** Returns the installation directory in the image and the packages. */
    String installationPath() {
        return "/opt/" + name;
    }

    /** Returns the image's name and tag. kubeadm chooses flags by the version in the tag. */
    String image() {
        return "%1$s:%2$s-%1$s.%3$s".formatted(name, EtcdRelease.VERSION, version);
    }

    /** Returns the configuration that the distribution's programs read at start-up. */
    DistributionConfig distributionConfig() {
        List<String> labels = new ArrayList<>();
        product.ifPresent(title -> labels.add("Product: " + title + " " + version));
        support.ifPresent(contact -> labels.add("Support: " + contact));
        return new DistributionConfig(labels, defaults);
    }

    /** Loads all scalars as strings, so that version 1.10 does not become 1.1. */
    private static @Nullable Object loadYaml(Path file) {
        if (!Files.isRegularFile(file)) throw new PackagingException(file + " is not a file");
        LoadSettings settings =
                LoadSettings.builder()
                        .setLabel(file.toString())
                        .setSchema(new FailsafeSchema())
                        // The schema resolves an empty value to null, but cannot construct it.
                        .setTagConstructors(Map.of(Tag.NULL, _ -> null))
                        .build();
        try {
            String text = TextFiles.read(file, MAX_BYTES);
            checkStructure(file, new ParserImpl(settings, new StreamReader(settings, text)));
            List<Object> documents = new ArrayList<>();
            new Load(settings).loadAllFromString(text).forEach(documents::add);
            if (documents.size() == 1) return documents.getFirst();
            throw new PackagingException(
                    file + " must contain exactly one YAML document, with at least a name");
        } catch (IOException | YamlEngineException e) {
            throw new PackagingException(String.valueOf(e.getMessage()));
        } catch (NumberFormatException e) {
            throw new PackagingException(file + " has an invalid hexadecimal escape sequence");
        }
    }

    /** Bounds the depth and the expanded size of the document, since loading is recursive. */
    private static void checkStructure(Path file, ParserImpl parser) {
        // Whether each open collection has an anchor.
        Deque<Boolean> anchorStack = new ArrayDeque<>();
        while (parser.hasNext()) {
            Event event = parser.next();
            if (event instanceof CollectionStartEvent start) {
                anchorStack.push(start.getAnchor().isPresent());
            } else if (event instanceof CollectionEndEvent) {
                anchorStack.pop();
            } else if (event instanceof AliasEvent && anchorStack.contains(true)) {
                throw new PackagingException(
                        file
                                + " has an alias inside an anchored list or map; replace the alias"
                                + " with its value");
            }
            if (anchorStack.size() > MAX_DEPTH) {
                throw new PackagingException(
                        file + " is nested more than " + MAX_DEPTH + " levels deep");
            }
        }
    }

    private static List<Path> licenseFiles(Path directory, List<String> names) {
        try {
            return names.stream().map(directory::resolve).toList();
        } catch (InvalidPathException e) {
            throw new PackagingException("license-texts has an invalid path: " + e.getReason());
        }
    }

    private static Map<String, Path> addedFiles(Path directory, Map<?, ?> files) {
        Map<String, Path> sourcesByTarget = new TreeMap<>();
        for (Object key : files.keySet()) {
            String target = requireSingleLine("a key in files", key);
            if (!target.matches("(bin|conf|docs|share)(/\\w[\\w.+-]*+)++")) {
                throw new PackagingException(
                        "files: invalid target \"%s\"; it must be a path under bin, conf, docs or share, such as share/acme.txt"
                                .formatted(target));
            }
            String source = optionalString(files, target).orElse("");
            if (source.isEmpty()
                    || source.contains("\0")
                    || Files.notExists(directory.resolve(source))) {
                throw new PackagingException(
                        "files: the source \"%s\" of %s does not exist".formatted(source, target));
            }
            sourcesByTarget.put(target, directory.resolve(source));
        }
        return sourcesByTarget;
    }

    private static List<String> jvmOptions(List<String> options) {
        for (String option : options) {
            if (!option.startsWith("-")) {
                throw new PackagingException(
                        "jvm-options: \"%s\" must start with a dash; join a value to its option with ="
                                .formatted(option));
            }
            if (option.matches("-Xmx.*|-XX:(MaxHeapSize|MaxRAM).*")) {
                throw new PackagingException(
                        "jvm-options: %s would conflict with the memory limit; give memory-limit a default instead"
                                .formatted(option));
            }
        }
        return options;
    }

    private static String documentationUrl(String url) {
        if (url.matches("https?://[\\w.:/%~-]++")) return url.endsWith("/") ? url : url + "/";
        throw new PackagingException(
                "invalid documentation-url \"%s\"; it must look like https://docs.acme.example/store"
                        .formatted(url));
    }

    private static List<DistributionConfig.Default> defaults(Map<?, ?> flags) {
        List<DistributionConfig.Default> defaults = new ArrayList<>();
        for (Object key : flags.keySet()) {
            String flag = requireSingleLine("a key in defaults", key);
            List<String> values = stringList(flags, flag);
            // On the command line, settings flags are repeated and other lists are comma-separated.
            if (!flag.endsWith("-setting")) values = List.of(String.join(",", values));
            for (String value : values) defaults.add(new DistributionConfig.Default(flag, value));
        }
        return defaults;
    }

    private static Map<?, ?> asMap(String description, @Nullable Object value) {
        if (value == null) return Map.of();
        if (value instanceof Map<?, ?> map) return map;
        throw new PackagingException(description + " must be a mapping of \"name: value\" entries");
    }

    static Optional<String> optionalString(Map<?, ?> yaml, String key) {
        return Optional.ofNullable(yaml.get(key)).map(value -> requireSingleLine(key, value));
    }

    private static List<String> stringList(Map<?, ?> yaml, String key) {
        if (!(yaml.get(key) instanceof List<?> list)) {
            return optionalString(yaml, key).stream().toList();
        }
        return list.stream()
                .map(value -> requireSingleLine("each entry of " + key, value))
                .toList();
    }

    private static String requireSingleLine(String description, @Nullable Object value) {
        if (value instanceof String line && line.matches(".*")) return line;
        throw new PackagingException(description + " must be one line of text");
    }
}
