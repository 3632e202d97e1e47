package io.quorate.server.config;

import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_FALLBACK;
import static io.quorate.engine.settings.ClusteringSettings.V2_DEPRECATION;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_LEVEL;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_SKIP_SAN_VERIFICATION;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Redaction;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.engine.settings.SettingType;

import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Reads the configuration file, which is YAML or JSON. Keys are flag names, except that TLS,
 * discovery and socket options are nested in blocks. A duration has a unit, or else is in
 * nanoseconds. Unknown keys are logged and ignored, as in etcd, but the caller must check the
 * settings in them.
 */
public final class ConfigFile {
    /**
     * Maps the dotted path of a nested key to its flag. These flags are not valid as top-level
     * keys.
     */
    private static final Map<String, Setting<?>> FLAG_BY_NESTED_KEY = buildFlagByNestedKey();

    private static final int MAX_DEPTH = 100;

    private final Path path;
    private final ConfigLog log;
    private final Map<String, Integer> lineByKey = new HashMap<>();
    // By identity. Each mapping is resolved once, however many aliases refer to it.
    private final Map<Node, List<NodeTuple>> mergedEntries = new IdentityHashMap<>();
    private final Set<Node> startedMerges = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Map<NodeTuple, String> unknownEntries = new LinkedHashMap<>();
    private final List<IgnoredSetting> ignored = new ArrayList<>();
    private final IgnoredKeys ignoredKeys;
    private Configuration values = Configuration.DEFAULT;

    private ConfigFile(Path path, ConfigLog log) {
        this.path = path;
        this.log = log;
        Map<String, Setting<?>> flagByKey = new TreeMap<>(FLAG_BY_NESTED_KEY);
        for (Setting<?> flag : SettingCatalog.ALL) {
            if (findFlag(flag.name()).isPresent()) flagByKey.put(flag.name(), flag);
        }
        this.ignoredKeys = new IgnoredKeys(path, flagByKey, ignored::add);
    }

    /**
     * Reads flag values from a file.
     *
     * @throws ConfigException if the file is unreadable or invalid; the message names the line and
     *     the key
     */
    public static Configuration read(Path path, ConfigLog log) {
        return read(path, log, _ -> {});
    }

    /** Like {@link #read(Path, ConfigLog)}, and reports the values that were not read. */
    static Configuration read(Path path, ConfigLog log, Consumer<IgnoredSetting> onIgnored) {
        ConfigFile configFile = new ConfigFile(path, log);
        List<Node> documents = configFile.parseYaml();
        // As in etcd, only the first document counts.
        if (!documents.isEmpty() && !isNull(documents.getFirst())) {
            configFile.readBlock("", configFile.requireMapping(documents.getFirst()));
        }
        configFile.unknownEntries.forEach(
                (entry, key) -> configFile.ignoredKeys.searchEntry(key, entry));
        documents.stream().skip(1).forEach(configFile.ignoredKeys::searchDocument);
        configFile.ignored.forEach(onIgnored);
        return configFile.values;
    }

    private List<Node> parseYaml() {
        String text;
        try (Reader in = new YamlUnicodeReader(Files.newInputStream(path))) {
            text = in.readAllAsString();
        } catch (CharacterCodingException e) {
            throw new ConfigException(path + " is not UTF-8 text; save it as UTF-8", e);
        } catch (IOException e) {
            throw new ConfigException(FileErrors.describe("open", path, e), e);
        }
        try {
            LoadSettings settings =
                    LoadSettings.builder()
                            .setLabel(path.toString())
                            .setAllowDuplicateKeys(true)
                            .build();
            checkDepth(new ParserImpl(settings, new StreamReader(settings, text)));
            StreamReader reader = new StreamReader(settings, text);
            List<Node> documents = new ArrayList<>();
            new Composer(settings, new ParserImpl(settings, reader))
                    .forEachRemaining(documents::add);
            return documents;
        } catch (MarkedYamlEngineException e) {
            // The exception's message quotes the line, and its problem text may quote an alias or a
            // tag. Either could contain a password.
            String position =
                    e.getProblemMark()
                            .map(mark ->
                                    " line %d, column %d"
                                            .formatted(mark.getLine() + 1, mark.getColumn() + 1))
                            .orElse("");
            String problem =
                    String.valueOf(e.getProblem())
                            .replaceAll("(undefined (alias|tag handle)).*", "$1");
            throw new ConfigException(
                    "error converting YAML to JSON: yaml: " + path + position + ": " + problem);
        } catch (NumberFormatException e) {
            throw new ConfigException(
                    "error converting YAML to JSON: yaml: "
                            + path
                            + ": invalid hexadecimal escape sequence");
        } catch (YamlEngineException e) {
            throw new ConfigException(
                    "error converting YAML to JSON: yaml: "
                            + String.valueOf(e.getMessage()).replace('\n', ' '),
                    e);
        }
    }

    /** Limits the nesting depth, because the YAML composer is recursive and has no limit. */
    private void checkDepth(ParserImpl parser) {
        for (int depth = 0; parser.hasNext(); ) {
            Event event = parser.next();
            if (event instanceof CollectionEndEvent) depth--;
            if (event instanceof CollectionStartEvent && ++depth > MAX_DEPTH) {
                throw new ConfigException(
                        "error converting YAML to JSON: %s is nested more than %d levels deep"
                                .formatted(path, MAX_DEPTH));
            }
        }
    }

    private MappingNode requireMapping(Node root) {
        if (root instanceof MappingNode mapping) return mapping;
        throw new ConfigException(
                "error unmarshaling JSON: "
                        + path
                        + ": cannot unmarshal "
                        + typeName(root)
                        + " into a configuration; expected YAML such as \"name: a\" (a file of"
                        + " NAME=\"value\" lines belongs in systemd's EnvironmentFile)");
    }

    private void readBlock(String prefix, MappingNode block) {
        for (NodeTuple entry : entries(block)) {
            String key = keyPath(prefix, entry.getKeyNode());
            String lowerCaseKey = key.toLowerCase(Locale.ROOT);
            warnIfDuplicate(lowerCaseKey, entry.getKeyNode());
            Node value = entry.getValueNode();
            if (isBlockKey(lowerCaseKey) && value instanceof MappingNode nestedBlock) {
                ignoredKeys.markUsed(nestedBlock);
                readBlock(lowerCaseKey + ".", nestedBlock);
            } else if (isBlockKey(lowerCaseKey)) {
                if (!isNull(value)) throw typeMismatch(key, value, "a block of keys");
            } else {
                Optional<Setting<?>> flag = findFlag(lowerCaseKey);
                if (flag.isEmpty()) {
                    warnUnknownKey(key, entry.getKeyNode());
                    unknownEntries.put(entry, key);
                } else if (!isNull(value)) {
                    readEntry(flag.get(), lowerCaseKey, value);
                } else if (flag.get().has(Setting.Trait.NEVER_EMPTY)) {
                    setFlag(flag.get(), lowerCaseKey, "");
                }
            }
        }
    }

    private void readEntry(Setting<?> flag, String key, Node value) {
        boolean overwrites = values.hasValue(flag) && flag.type() != SettingType.SETTINGS;
        if (overwrites) ignored.add(overwritten(flag, values.text(flag), key, value));
        setFlag(flag, key, value);
    }

    private IgnoredSetting overwritten(Setting<?> flag, String text, String key, Node newValue) {
        return new IgnoredSetting(
                flag,
                text,
                "%s line %d: %s is set again, to another value; remove one of the two"
                        .formatted(path, lineNumber(newValue), key));
    }

    /**
     * Returns the entries of a mapping, with its merge keys ({@code <<}) resolved as in etcd: a
     * merge also overrides the keys before it, and in a list of mappings the first takes
     * precedence.
     */
    private List<NodeTuple> entries(MappingNode mapping) {
        if (mapping.getValue().stream().noneMatch(ConfigFile::isMerge)) return mapping.getValue();
        List<NodeTuple> known = mergedEntries.get(mapping);
        if (known != null) return known;
        if (!startedMerges.add(mapping)) throw invalidMerge(mapping, "a mapping merges itself");
        Map<String, NodeTuple> entries = new LinkedHashMap<>();
        for (NodeTuple entry : mapping.getValue()) {
            for (NodeTuple resolved : isMerge(entry) ? mergeSources(entry) : List.of(entry)) {
                entries.put(keyPath("", resolved.getKeyNode()), resolved);
            }
        }
        List<NodeTuple> result = List.copyOf(entries.values());
        mergedEntries.put(mapping, result);
        return result;
    }

    private static boolean isMerge(NodeTuple entry) {
        return entry.getKeyNode() instanceof ScalarNode key
                && (key.getTag().equals(Tag.MERGE)
                        || (key.isPlain() && key.getValue().equals("<<")));
    }

    /** Returns the entries that a merge key stands for, those of the highest precedence last. */
    private List<NodeTuple> mergeSources(NodeTuple merge) {
        Node value = merge.getValueNode();
        List<NodeTuple> result = new ArrayList<>();
        for (Node source :
                value instanceof SequenceNode list ? list.getValue().reversed() : List.of(value)) {
            if (!(source instanceof MappingNode mapping)) {
                throw invalidMerge(
                        source, "map merge requires map or sequence of maps as the value");
            }
            ignoredKeys.markUsed(mapping);
            result.addAll(entries(mapping));
        }
        return result;
    }

    private ConfigException invalidMerge(Node node, String problem) {
        return new ConfigException(
                "error converting YAML to JSON: yaml: %s line %d: %s"
                        .formatted(path, lineNumber(node), problem));
    }

    static String keyPath(String prefix, Node node) {
        return prefix + (node instanceof ScalarNode scalar ? scalar.getValue() : "?");
    }

    private static boolean isBlockKey(String key) {
        return FLAG_BY_NESTED_KEY.keySet().stream().anyMatch(path -> path.startsWith(key + "."));
    }

    private static Optional<Setting<?>> findFlag(String key) {
        Setting<?> nested = FLAG_BY_NESTED_KEY.get(key);
        if (nested != null) return Optional.of(nested);
        return SettingCatalog.find(key)
                .filter(flag -> !FLAG_BY_NESTED_KEY.containsValue(flag))
                .filter(flag -> !flag.has(Setting.Trait.COMMAND_LINE_ONLY))
                .filter(flag -> flag.type() != SettingType.IGNORED);
    }

    private void setFlag(Setting<?> flag, String key, Node value) {
        switch (flag.type()) {
            case BOOL -> setFlag(flag, key, readBoolean(key, value));
            case UNSIGNED, UNSIGNED_32, INTEGER ->
                    setFlag(flag, key, readInteger(flag, key, value));
            case DURATION -> setFlag(flag, key, readDuration(flag, key, value));
            case SIZE -> setFlag(flag, key, readSize(key, value));
            case LIST -> setFlag(flag, key, readList(key, value));
            case SETTINGS -> readSettings(flag, key, value);
            case COMMA_SEPARATED ->
                    setFlag(
                            flag,
                            key,
                            FLAG_BY_NESTED_KEY.containsKey(key)
                                    ? readList(key, value)
                                    : readString(key, value));
            case STRING,
                    PASSWORD,
                    USER,
                    URLS,
                    OPTIONAL_URLS,
                    ORIGINS,
                    CLUSTER_STATE,
                    DISCOVERY_FALLBACK,
                    V2_DEPRECATION,
                    LOG_LEVEL,
                    FEATURE_GATES,
                    IGNORED ->
                    setFlag(flag, key, readString(key, value));
        }
    }

    private void setFlag(Setting<?> flag, String key, String text) {
        boolean keepsEmpty =
                flag.type() == SettingType.STRING || flag.has(Setting.Trait.NEVER_EMPTY);
        if (text.isEmpty() && !keepsEmpty) return;
        try {
            values = values.with(flag, text);
        } catch (InvalidValueException e) {
            throw new ConfigException(
                    switch (flag.type()) {
                        case URLS, OPTIONAL_URLS ->
                                "unexpected error setting up " + key + ": " + e.getMessage();
                        case CLUSTER_STATE -> "unexpected clusterState \"" + text + "\"";
                        default ->
                                "invalid value \""
                                        + flag.redact(text)
                                        + "\" for "
                                        + key
                                        + ": "
                                        + e.getMessage();
                    },
                    e);
        }
    }

    private String readString(String key, Node value) {
        if (value instanceof ScalarNode scalar && typeName(value).equals("string")) {
            return scalar.getValue();
        }
        throw typeMismatch(
                key,
                value,
                value instanceof SequenceNode
                        ? "a string; join the values with commas, without brackets"
                        : "a string; enclose the value in quotes");
    }

    private String readDuration(Setting<?> flag, String key, Node value) {
        return typeName(value).equals("string")
                ? readString(key, value)
                : readInteger(flag, key, value) + "ns";
    }

    private String readSize(String key, Node value) {
        if (value instanceof ScalarNode scalar) return scalar.getValue();
        throw typeMismatch(key, value, "a size such as 512MiB");
    }

    private String readBoolean(String key, Node value) {
        if (value instanceof ScalarNode scalar) {
            YamlScalar parsed = YamlScalar.of(scalar);
            if (parsed.kind() == YamlScalar.Kind.BOOL) return parsed.text();
        }
        throw typeMismatch(key, value, "true or false");
    }

    private String readInteger(Setting<?> flag, String key, Node value) {
        String expectedType =
                flag.type() == SettingType.DURATION
                        ? "a duration such as 5s, or an integer number of nanoseconds"
                        : "an integer";
        if (!(value instanceof ScalarNode scalar) || !YamlScalar.of(scalar).isInteger()) {
            throw typeMismatch(key, value, expectedType);
        }
        String text = YamlScalar.of(scalar).text();
        if (text.startsWith("-") && flag.type() != SettingType.INTEGER) {
            throw typeMismatch(key, value, expectedType + " that is not negative");
        }
        return text;
    }

    private String readList(String key, Node value) {
        if (!(value instanceof SequenceNode sequence)) throw typeMismatch(key, value, "a list");
        List<String> elements = new ArrayList<>();
        for (Node element : sequence.getValue()) elements.add(readString(key, element));
        return String.join(",", elements);
    }

    private void readSettings(Setting<?> flag, String key, Node value) {
        String expectedType = "a map from plugin name to a map of settings";
        if (!(value instanceof MappingNode plugins)) throw typeMismatch(key, value, expectedType);
        for (NodeTuple plugin : entries(plugins)) {
            if (!(plugin.getValueNode() instanceof MappingNode settings)) {
                throw typeMismatch(key, plugin.getValueNode(), expectedType);
            }
            for (NodeTuple setting : entries(settings)) {
                if (!(setting.getValueNode() instanceof ScalarNode scalar)) {
                    throw typeMismatch(key, setting.getValueNode(), expectedType);
                }
                String name =
                        keyPath("", plugin.getKeyNode()) + "." + keyPath("", setting.getKeyNode());
                String previous = ((PluginOptions) values.get(flag)).byName().get(name);
                if (previous != null) {
                    ignored.add(overwritten(flag, name + "=" + previous, key + "." + name, scalar));
                }
                setFlag(flag, key, name + "=" + scalar.getValue());
            }
        }
    }

    private ConfigException typeMismatch(String key, Node value, String expectedType) {
        String displayedValue =
                value instanceof ScalarNode scalar ? " " + redact(key, scalar.getValue()) : "";
        return new ConfigException(
                "error unmarshaling JSON: "
                        + path
                        + " line "
                        + lineNumber(value)
                        + ": cannot unmarshal "
                        + typeName(value)
                        + displayedValue
                        + " into "
                        + key
                        + ", which must be "
                        + expectedType);
    }

    private static String redact(String key, String text) {
        Optional<Setting<?>> flag = findFlag(key);
        // A scalar in place of a map may be a misplaced password.
        boolean isSecret =
                flag.map(knownFlag -> knownFlag.type() == SettingType.SETTINGS)
                        .orElse(key.startsWith("discovery-config"));
        return isSecret
                ? Redaction.MASK
                : flag.map(knownFlag -> knownFlag.redact(text)).orElse(text);
    }

    private void warnUnknownKey(String key, Node node) {
        log.warn(
                "ignoring unknown key in configuration file",
                "path",
                path.toString(),
                "line",
                lineNumber(node),
                "key",
                key,
                "nearest-known-key",
                ignoredKeys.nearestKey(key).orElse(""));
    }

    private void warnIfDuplicate(String key, Node node) {
        Integer previousLine = lineByKey.put(key, lineNumber(node));
        if (previousLine == null) return;
        log.warn(
                "duplicate key in configuration file; using the last value",
                "path",
                path.toString(),
                "key",
                key,
                "line",
                previousLine,
                "effective-line",
                lineNumber(node));
    }

    static int lineNumber(Node node) {
        return node.getStartMark().map(mark -> mark.getLine() + 1).orElse(0);
    }

    private static boolean isNull(Node node) {
        return node instanceof ScalarNode scalar
                && YamlScalar.of(scalar).kind() == YamlScalar.Kind.NULL;
    }

    /** Returns the type of a node as Go's JSON errors name it. */
    private static String typeName(Node node) {
        if (node instanceof MappingNode) return "object";
        if (node instanceof SequenceNode) return "array";
        return YamlScalar.of((ScalarNode) node).kind().name().toLowerCase(Locale.ROOT);
    }

    private static Map<String, Setting<?>> buildFlagByNestedKey() {
        Map<String, String> flagsByKey = new HashMap<>();
        for (String key :
                List.of(
                        "cert-file",
                        "key-file",
                        "client-cert-file",
                        "client-key-file",
                        "client-cert-auth",
                        "trusted-ca-file",
                        "auto-tls")) {
            flagsByKey.put("client-transport-security." + key, key);
            flagsByKey.put("peer-transport-security." + key, "peer-" + key);
        }
        flagsByKey.put(
                "client-transport-security.allowed-hostname", "client-cert-allowed-hostname");
        flagsByKey.put("peer-transport-security.allowed-cn", "peer-cert-allowed-cn");
        flagsByKey.put("peer-transport-security.allowed-hostname", "peer-cert-allowed-hostname");
        flagsByKey.put(
                "peer-transport-security.skip-client-san-verification",
                "peer-skip-client-san-verification");

        flagsByKey.put("socket-options.reuse-port", "socket-reuse-port");
        flagsByKey.put("socket-options.reuse-address", "socket-reuse-address");
        String discovery = "discovery-config.";
        flagsByKey.put(discovery + "token", "discovery-token");
        for (String key :
                List.of(
                        "endpoints",
                        "dial-timeout",
                        "request-timeout",
                        "keepalive-time",
                        "keepalive-timeout")) {
            flagsByKey.put(discovery + "client." + key, "discovery-" + key);
        }
        for (String key :
                List.of(
                        "cert",
                        "key",
                        "cacert",
                        "insecure-transport",
                        "insecure-skip-tls-verify")) {
            flagsByKey.put(discovery + "client.secure." + key, "discovery-" + key);
        }
        flagsByKey.put(discovery + "client.auth.username", "discovery-user");
        flagsByKey.put(discovery + "client.auth.password", "discovery-password");
        Map<String, Setting<?>> settingsByKey = new HashMap<>();
        flagsByKey.forEach((key, flag) -> settingsByKey.put(key, SettingCatalog.get(flag)));
        settingsByKey.put(CLIENT_SKIP_SAN_VERIFICATION.name(), CLIENT_SKIP_SAN_VERIFICATION);
        return Map.copyOf(settingsByKey);
    }
}
