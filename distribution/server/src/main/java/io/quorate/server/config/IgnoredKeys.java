package io.quorate.server.config;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.Setting;
import io.quorate.spi.plugin.ClosestMatch;

import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

import java.nio.file.Path;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Searches the ignored parts of a configuration file for {@link CriticalSettings}. */
final class IgnoredKeys {
    private static final Pattern DIRECTORY_KEY = Pattern.compile("(data|wal)-?(dir|path).*");

    private final Path path;
    private final Map<String, Setting<?>> flagByKey;
    // By identity, which an alias shares with its anchor.
    private final Set<Node> used = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<Node> searched = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * Creates a search.
     *
     * @param flagByKey the settings, by the dotted paths of their valid keys
     */
    IgnoredKeys(Path path, Map<String, Setting<?>> flagByKey) {
        this.path = path;
        this.flagByKey = flagByKey;
    }

    /** Records a value that took effect, so that an unknown key may hold its anchor. */
    void markUsed(Node value) {
        used.add(value);
    }

    /** Returns the valid key that was probably meant. */
    Optional<String> nearestKey(String key) {
        String name = CriticalSettings.toFlagStyle(key);
        String lastPart = name.substring(name.lastIndexOf('.') + 1);
        return flagByKey.keySet().stream()
                .filter(valid ->
                        flagByKey.get(valid) instanceof Setting<?> flag
                                && flag.name().equals(lastPart))
                .findFirst()
                .or(() -> ClosestMatch.find(name, flagByKey.keySet()));
    }

    /**
     * Checks an entry with an unknown key, and all entries below it.
     *
     * @throws ConfigException if one asks for a critical setting
     */
    void checkEntry(String key, NodeTuple entry) {
        checkEntry(key, entry, "correct the key, or remove it");
    }

    /** Like {@link #checkEntry}, for a document after the first. */
    void checkDocument(Node document) {
        search("", document, "only the first YAML document is read, so move the key there");
    }

    private void checkEntry(String key, NodeTuple entry, String remedy) {
        Node value = entry.getValueNode();
        Optional<String> nearest = nearestKey(key);
        if (used.contains(value) && nearest.isEmpty()) return;
        boolean isCritical =
                CriticalSettings.hasSecurityTerm(key)
                        || DIRECTORY_KEY.matcher(CriticalSettings.toFlagStyle(key)).matches()
                        || nearest.map(flagByKey::get)
                                .filter(CriticalSettings::contains)
                                .isPresent();
        if (!isCritical) {
            search(key + ".", value, remedy);
        } else if (!asksForNothing(key, value)) {
            throw new ConfigException(
                    "%s line %d: the key \"%s\" would be ignored; %s%s"
                            .formatted(
                                    path,
                                    ConfigFile.lineNumber(entry.getKeyNode()),
                                    key,
                                    remedy,
                                    nearest.map(" (the nearest valid key is %s)"::formatted)
                                            .orElse("")));
        }
    }

    private void search(String prefix, Node node, String remedy) {
        if (!searched.add(node)) return;
        if (node instanceof MappingNode mapping) {
            for (NodeTuple entry : mapping.getValue()) {
                checkEntry(ConfigFile.keyPath(prefix, entry.getKeyNode()), entry, remedy);
            }
        } else if (node instanceof SequenceNode list) {
            for (Node element : list.getValue()) search(prefix, element, remedy);
        }
    }

    private static boolean asksForNothing(String key, Node value) {
        if (value instanceof SequenceNode list) return list.getValue().isEmpty();
        if (!(value instanceof ScalarNode scalar)) return false;
        YamlScalar parsed = YamlScalar.of(scalar);
        return scalar.getValue().isEmpty()
                || parsed.kind() == YamlScalar.Kind.NULL
                || (parsed.text().equals("false") && !key.contains("insecure"));
    }
}
