package io.quorate.engine.server.inject;

import static java.lang.System.Logger.Level.INFO;

import dagger.Module;
import dagger.Provides;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.bootstrap.ClusterJoiner;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;

import jakarta.inject.Singleton;

import java.util.Optional;

/** Provides what a member must determine before it opens its storage. */
@Module
final class BootstrapModule {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private BootstrapModule() {}

    @Provides
    @Singleton
    static DataDirectory dataDirectory(ServerConfig config) {
        return DataDirectory.inspect(config);
    }

    @Provides
    @Singleton
    static ServerTls tls(ServerConfig config) {
        return ServerTls.of(config);
    }

    @Provides
    @Singleton
    static PluginRegistry plugins(ServerConfig config) {
        PluginRegistry plugins = PluginRegistry.load(config.storage().plugins());
        plugins.requireInstalled(config.storage().required());
        for (StoragePlugin plugin : plugins.storagePlugins()) {
            LOG.log(
                    INFO,
                    "found storage plugin",
                    LogFields.of(
                            "name",
                            plugin.name(),
                            "parts",
                            plugin.partNames(),
                            "version",
                            plugin.version(),
                            "location",
                            plugin.location()));
        }
        return plugins;
    }

    @Provides
    @Singleton
    static InitialMembership initialMembership(
            ServerConfig config, PluginRegistry plugins, DataDirectory directory) {
        return MembershipDiscovery.discover(config, plugins, directory.isNew());
    }

    @Provides
    @Singleton
    static Optional<ExistingCluster> clusterToJoin(
            ServerConfig config,
            DataDirectory directory,
            InitialMembership membership,
            ServerTls tls) {
        return directory.isNew()
                ? ClusterJoiner.findRunningCluster(config, membership, tls, Optional.empty())
                : Optional.empty();
    }
}
