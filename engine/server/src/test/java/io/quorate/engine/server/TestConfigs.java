package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SETTING;
import static io.quorate.engine.settings.PluginSettings.PLUGINS;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_SETTING;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;

import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Configurations for tests: etcd's defaults, except for the timeouts and what a test names. The
 * election timeout is long enough for a loaded machine. The request timeout is 5 seconds plus two
 * election timeouts.
 */
public final class TestConfigs {
    private static final String ANY_PORT = "http://127.0.0.1:0";
    private static final String ADVERTISED_URL = "http://127.0.0.1:2380";

    private TestConfigs() {}

    /** Returns the only member, "a", of a cluster. It listens on ephemeral ports. */
    public static ServerConfig singleMember(Path dataDir, String storagePlugin) {
        return ServerConfig.DEFAULT
                .with(NAME, "a")
                // A single member does not wait for an election.
                .with(ELECTION_TIMEOUT, 20_000)
                .with(DATA_DIR, dataDir)
                .with(LISTEN_PEER_URLS, ANY_PORT)
                .with(LISTEN_CLIENT_URLS, ANY_PORT)
                .with(INITIAL_ADVERTISE_PEER_URLS, ADVERTISED_URL)
                .with(ADVERTISE_CLIENT_URLS, ADVERTISED_URL)
                .with(INITIAL_CLUSTER_TOKEN, "t")
                .with(STORAGE_LOG, storagePlugin)
                .with(STORAGE_STATE, storagePlugin);
    }

    /** Returns one of several initial members, on the file backend. */
    public static ServerConfig member(
            String name, Path dataDir, Map<String, MemberUrl> peerUrlsByName) {
        return singleMember(dataDir, "file")
                .with(NAME, name)
                .with(ELECTION_TIMEOUT, 5_000)
                .with(LISTEN_PEER_URLS, peerUrlsByName.get(name))
                .with(INITIAL_ADVERTISE_PEER_URLS, peerUrlsByName.get(name))
                .with(ADVERTISE_CLIENT_URLS, ANY_PORT)
                .with(INITIAL_CLUSTER, List.copyOf(peerUrlsByName.entrySet()));
    }

    /**
     * Restores etcd's election timeout of one second, for a test that waits for a timeout to
     * expire. Such a test must tolerate an election at any time.
     */
    public static ServerConfig withShortTimeouts(ServerConfig config) {
        return config.with(ELECTION_TIMEOUT, 1_000);
    }

    public static ServerConfig withStorage(ServerConfig config, ServerConfig.Storage storage) {
        for (var plugin : storage.settings().entrySet()) {
            config = withOptions(config, STORAGE_SETTING, plugin.getKey(), plugin.getValue());
        }
        return config.with(STORAGE_LOG, storage.log())
                .with(STORAGE_STATE, storage.state())
                .with(STORAGE_DECORATOR, storage.decorator())
                .with(PLUGINS_DIR, storage.plugins().map(Path::toString).orElse(""))
                .with(PLUGINS, storage.required());
    }

    /** Selects a discovery plugin in place of the static member list. */
    public static ServerConfig withDiscovery(
            ServerConfig config, String plugin, Map<String, String> options) {
        return withOptions(config, DISCOVERY_SETTING, plugin, options)
                .with(INITIAL_CLUSTER, "")
                .with(DISCOVERY_PLUGIN, plugin);
    }

    /** Adds the settings of a plugin. */
    public static ServerConfig withOptions(
            ServerConfig config,
            Setting<PluginOptions> setting,
            String plugin,
            Map<String, String> options) {
        for (var option : options.entrySet()) config = config.with(setting, plugin + "." + option);
        return config;
    }
}
