package io.quorate.etcdutl;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SETTING;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.etcdutl.SnapshotCommands.stringFlag;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.engine.server.RestoredCluster;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.Setting;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The flags that give a restore the members of the new cluster. They have the server's names. */
final class DiscoveryFlags {
    static final Flag SETTING =
            Flag.of(
                    DISCOVERY_SETTING.name(),
                    FlagType.STRING_ARRAY,
                    "",
                    "Discovery plugin setting, such as acme.region=eu; may be repeated");

    private DiscoveryFlags() {}

    static Flag pluginFlag(Installation installation) {
        return Flag.of(
                DISCOVERY_PLUGIN.name(),
                FlagType.STRING,
                installation.distribution().value(DISCOVERY_PLUGIN.name()).orElse(""),
                "Discovery plugin that is asked for the members, in place of --initial-cluster");
    }

    /**
     * Returns the members. A discovery plugin may block until all of them have asked.
     *
     * @throws ConfigException if the flags conflict, or the plugin fails
     */
    static RestoredCluster resolve(
            FlagValues flags, Installation installation, Optional<Path> pluginsDirectory) {
        String plugin = stringFlag(flags, DISCOVERY_PLUGIN.name());
        boolean isRequested = flags.isSet(DISCOVERY_PLUGIN.name()) && !plugin.isEmpty();
        boolean isListed = flags.isSet(INITIAL_CLUSTER.name());
        if (!isRequested && !flags.isSet(SETTING.name()) && (plugin.isEmpty() || isListed)) {
            return new RestoredCluster(
                    stringFlag(flags, NAME.name()),
                    stringFlag(flags, INITIAL_ADVERTISE_PEER_URLS.name()),
                    stringFlag(flags, INITIAL_CLUSTER.name()),
                    stringFlag(flags, INITIAL_CLUSTER_TOKEN.name()));
        }
        try {
            ServerConfig config = ServerConfig.DEFAULT.with(DISCOVERY_PLUGIN, plugin);
            for (Setting<?> flag :
                    List.of(
                            NAME,
                            INITIAL_ADVERTISE_PEER_URLS,
                            INITIAL_CLUSTER,
                            INITIAL_CLUSTER_TOKEN)) {
                if (flags.isSet(flag.name())) {
                    config = config.with(flag, stringFlag(flags, flag.name()));
                }
            }
            for (String setting : installation.distribution().defaultValues(SETTING.name())) {
                if (setting.startsWith(plugin + ".")) {
                    config = config.with(DISCOVERY_SETTING, setting);
                }
            }
            for (String setting : flags.getList(SETTING.name())) {
                config = config.with(DISCOVERY_SETTING, Latin1Strings.decodeUtf8(setting));
            }
            return RestoredCluster.discover(
                    config.with(PLUGINS_DIR, pluginsDirectory.map(Path::toString).orElse("")));
        } catch (InvalidValueException e) {
            throw new ConfigException("invalid discovery flag: " + e.getMessage(), e);
        }
    }
}
