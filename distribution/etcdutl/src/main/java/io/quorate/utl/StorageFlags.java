package io.quorate.utl;

import io.quorate.api.text.Bytes;
import io.quorate.cli.Exit;
import io.quorate.cli.Flag;
import io.quorate.cli.FlagType;
import io.quorate.cli.FlagValues;
import io.quorate.engine.server.ServerConfig;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Which plugins hold the data: the flags of the same names that the member has. */
final class StorageFlags {
    private static final String LOG = "storage-log";
    private static final String STATE = "storage-state";
    private static final String FILE = "file";

    static final Flag SETTING =
            Flag.of(
                    "storage-setting",
                    FlagType.STRINGS,
                    "",
                    "A setting of a storage plugin, such as file.log.segment-bytes=1048576; may be"
                            + " repeated");
    static final Flag PLUGINS =
            Flag.text(
                    "plugins-dir",
                    "Directory with one directory of jars for each further plugin (default plugins"
                            + " beside lib)");

    private StorageFlags() {}

    static Flag log(Installation installation) {
        return plugin(LOG, installation, "Plugin that holds the Raft log");
    }

    static Flag state(Installation installation) {
        return plugin(STATE, installation, "Plugin that holds the state");
    }

    private static Flag plugin(String name, Installation installation, String usage) {
        return Flag.of(
                name, FlagType.STRING, installation.distribution().value(name).orElse(FILE), usage);
    }

    static ServerConfig.Storage storage(FlagValues flags, Installation installation) {
        return storage(
                Bytes.toText(flags.text(LOG)),
                Bytes.toText(flags.text(STATE)),
                flags,
                installation);
    }

    /** For data that no other plugin is asked about: the defaults of others would be refused. */
    static ServerConfig.Storage ofNewData(FlagValues flags, Installation installation) {
        ServerConfig.Storage all = storage(flags, installation);
        Set<String> named = new HashSet<>(List.of(all.log(), all.state()));
        named.addAll(byPlugin(given(flags)).keySet());
        Map<String, Map<String, String>> settings = new HashMap<>(all.settings());
        settings.keySet().retainAll(named);
        return new ServerConfig.Storage(
                all.log(), all.state(), settings, plugins(flags, installation));
    }

    /** For data that tells which plugins wrote it. */
    static ServerConfig.Storage ofWriters(FlagValues flags, Installation installation) {
        return storage(FILE, FILE, flags, installation);
    }

    private static ServerConfig.Storage storage(
            String log, String state, FlagValues flags, Installation installation) {
        List<String> settings = new ArrayList<>(installation.distribution().values(SETTING.name()));
        settings.addAll(given(flags));
        return new ServerConfig.Storage(
                log, state, byPlugin(settings), plugins(flags, installation));
    }

    private static Optional<Path> plugins(FlagValues flags, Installation installation) {
        return flags.given(PLUGINS.name())
                ? Optional.of(Path.of(Bytes.toText(flags.text(PLUGINS.name()))))
                : installation.plugins();
    }

    private static List<String> given(FlagValues flags) {
        return flags.list(SETTING.name()).stream().map(Bytes::toText).toList();
    }

    /** The settings of a command that has no flag for them. */
    static Map<String, Map<String, String>> settings(Installation installation) {
        return byPlugin(installation.distribution().values(SETTING.name()));
    }

    /** Settings by the plugin that stands before their first dot; the last of a name counts. */
    private static Map<String, Map<String, String>> byPlugin(List<String> texts) {
        Map<String, Map<String, String>> settings = new HashMap<>();
        for (String text : texts) {
            int equals = text.indexOf('=');
            int dot = text.indexOf('.');
            if (equals < 0 || dot < 1 || dot > equals) {
                throw Exit.badArguments(
                        "--storage-setting must look like PLUGIN.NAME=VALUE, got \"" + text + "\"");
            }
            settings.computeIfAbsent(text.substring(0, dot), plugin -> new HashMap<>())
                    .put(text.substring(dot + 1, equals), text.substring(equals + 1));
        }
        return settings;
    }
}
