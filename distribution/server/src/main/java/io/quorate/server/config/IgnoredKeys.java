package io.quorate.server.config;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingType;
import io.quorate.spi.plugin.ClosestMatch;

import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

import java.nio.file.Path;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Finds the settings in the parts of a configuration file that are not read. */
final class IgnoredKeys {
    private static final String PEER_BLOCK = "peer-transport-security";

    /** The blocks that are only about security, so that no key in them may be ignored. */
    private static final List<String> SECURITY_BLOCKS =
            List.of(
                    "client-transport-security",
                    PEER_BLOCK,
                    "discovery-config.client.secure",
                    "discovery-config.client.auth");

    private final Path path;
    private final Map<String, Setting<?>> flagByKey;
    private final Consumer<IgnoredSetting> found;
    // By identity, which an alias shares with its anchor.
    private final Set<Node> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * Creates a search.
     *
     * @param flagByKey the settings, by the dotted paths of their valid keys
     */
    IgnoredKeys(Path path, Map<String, Setting<?>> flagByKey, Consumer<IgnoredSetting> found) {
        this.path = path;
        this.flagByKey = flagByKey;
        this.found = found;
    }

    /** Records a mapping that was read, so that an unknown key may hold its anchor. */
    void markUsed(MappingNode mapping) {
        visited.add(mapping);
    }

    /** Returns the valid key that was probably meant, as a hint for the operator. */
    Optional<String> nearestKey(String key) {
        return identify(key)
                .flatMap(this::keyOf)
                .or(() -> ClosestMatch.find(key, flagByKey.keySet()));
    }

    /**
     * Searches an entry with an unknown key, and all entries below it.
     *
     * @throws ConfigException if a security block has a key that names no setting
     */
    void searchEntry(String key, NodeTuple entry) {
        searchEntry(key, entry, "correct the key, or remove it");
    }

    /** Like {@link #searchEntry}, for a document after the first. */
    void searchDocument(Node document) {
        search("", document, "only the first YAML document is read, so move the key there");
    }

    private void searchEntry(String key, NodeTuple entry, String remedy) {
        Node value = entry.getValueNode();
        Optional<Setting<?>> setting = identify(key);
        String refusal =
                "%s line %d: the key \"%s\" would be ignored; %s%s"
                        .formatted(
                                path,
                                ConfigFile.lineNumber(entry.getKeyNode()),
                                key,
                                remedy,
                                setting.flatMap(this::keyOf)
                                        .map(" (the valid key is %s)"::formatted)
                                        .orElse(""));
        if (value instanceof MappingNode mapping) {
            if (setting.isPresent() && setting.get().type() == SettingType.SETTINGS) {
                searchPlugins(setting.get(), mapping, refusal);
            } else {
                search(key + ".", value, remedy);
            }
        } else if (setting.isPresent()) {
            found.accept(new IgnoredSetting(setting.get(), text(value), refusal));
        } else if (securityBlock(key).isPresent()) {
            if (!List.of("", "false").contains(text(value))) throw new ConfigException(refusal);
        } else {
            search(key + ".", value, remedy);
        }
    }

    private void search(String prefix, Node node, String remedy) {
        if (!visited.add(node)) return;
        if (node instanceof MappingNode mapping) {
            for (NodeTuple entry : mapping.getValue()) {
                searchEntry(ConfigFile.keyPath(prefix, entry.getKeyNode()), entry, remedy);
            }
        } else if (node instanceof SequenceNode list) {
            for (Node element : list.getValue()) search(prefix, element, remedy);
        }
    }

    private void searchPlugins(Setting<?> setting, MappingNode plugins, String refusal) {
        for (NodeTuple plugin : plugins.getValue()) {
            String name = ConfigFile.keyPath("", plugin.getKeyNode());
            if (!(plugin.getValueNode() instanceof MappingNode options)) {
                found.accept(
                        new IgnoredSetting(
                                setting, name + "=" + text(plugin.getValueNode()), refusal));
                continue;
            }
            for (NodeTuple option : options.getValue()) {
                String key = ConfigFile.keyPath(name + ".", option.getKeyNode());
                found.accept(
                        new IgnoredSetting(
                                setting, key + "=" + text(option.getValueNode()), refusal));
            }
        }
    }

    /** In the block for peers, a key stands for the flag with the prefix {@code peer-}. */
    private Optional<Setting<?>> identify(String key) {
        // A key may have been copied from a list of environment variables.
        String name = key.substring(key.lastIndexOf('.') + 1).replaceFirst("(?i)^etcd_", "");
        return SettingNames.respell(key, flagByKey.keySet())
                .<Setting<?>>map(flagByKey::get)
                .or(() ->
                        securityBlock(key)
                                .filter(PEER_BLOCK::equals)
                                .flatMap(_ -> SettingNames.identify("peer-" + name)))
                .or(() -> SettingNames.identify(name));
    }

    private static Optional<String> securityBlock(String key) {
        String block = key.substring(0, Math.max(0, key.lastIndexOf('.')));
        return SettingNames.respell(block, SECURITY_BLOCKS);
    }

    private Optional<String> keyOf(Setting<?> setting) {
        return flagByKey.keySet().stream()
                .filter(key -> setting.equals(flagByKey.get(key)))
                .findFirst();
    }

    /** Returns a scalar or a list of scalars in the syntax of a flag. */
    private static String text(Node value) {
        if (value instanceof SequenceNode list) {
            return list.getValue().stream()
                    .map(element -> ConfigFile.keyPath("", element))
                    .collect(Collectors.joining(","));
        }
        if (!(value instanceof ScalarNode scalar)) return "?";
        YamlScalar parsed = YamlScalar.of(scalar);
        return parsed.kind() == YamlScalar.Kind.NULL ? "" : parsed.text();
    }
}
