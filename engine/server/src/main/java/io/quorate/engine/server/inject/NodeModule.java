package io.quorate.engine.server.inject;

import dagger.Module;
import dagger.Provides;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.engine.backup.capture.ContinuousBackup;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.admission.AdmissionChain;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterSettings;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.metrics.StorageMetrics;
import io.quorate.engine.server.bootstrap.ClusterJoiner;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.BackupConfig;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.server.network.PeerNetwork;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.offline.BackendChange;
import io.quorate.engine.server.plugin.AdmissionChainFactory;
import io.quorate.engine.server.plugin.AuthenticationPluginsFactory;
import io.quorate.engine.server.plugin.ContinuousBackupFactory;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.DecoratorCheck;
import io.quorate.engine.server.storage.DiskMetrics;
import io.quorate.engine.server.storage.IdentityFile;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.server.takeover.Takeover;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;

import jakarta.inject.Singleton;

import java.util.List;
import java.util.Optional;

/** Provides the storage and the Raft node. */
@Module
final class NodeModule {
    private NodeModule() {}

    /** The membership with which the node starts, and the running cluster that it joins, if any. */
    record Bootstrap(InitialMembership membership, Optional<ExistingCluster> clusterToJoin) {}

    @Provides
    @Singleton
    static Stores stores(
            ServerConfig config,
            DataDirectory directory,
            PluginRegistry plugins,
            MemoryBudget memory,
            MetricRegistry metrics,
            ServerLifecycle lifecycle) {
        Takeover.runIfNeeded(config, plugins, memory);
        BackendChange.runIfNeeded(config, plugins);
        DecoratorCheck.warnAboutOldFiles(config);
        Stores stores =
                Stores.open(
                        config.storage(),
                        directory,
                        plugins,
                        memory,
                        new StorageMetrics(metrics)::observe,
                        lifecycle::storageFailed);
        DiskMetrics.register(metrics, config.storage(), directory, stores.log());
        return stores;
    }

    /**
     * Repeats discovery if an earlier first start was interrupted after writing only the member's
     * identity to the log. That is not known until the stores are open.
     */
    @Provides
    @Singleton
    static Bootstrap bootstrap(
            ServerConfig config,
            DataDirectory directory,
            Stores stores,
            PluginRegistry plugins,
            ServerTls tls,
            InitialMembership membership,
            Optional<ExistingCluster> clusterToJoin) {
        if (directory.isNew() || !stores.isUninitialized()) {
            return new Bootstrap(membership, clusterToJoin);
        }
        InitialMembership discoveredMembership =
                MembershipDiscovery.discover(config, plugins, true);
        var storedIdentity = Optional.ofNullable(stores.log().identity());
        return new Bootstrap(
                discoveredMembership,
                ClusterJoiner.findRunningCluster(
                        config, discoveredMembership, tls, storedIdentity));
    }

    @Provides
    @Singleton
    static MemoryBudget memory() {
        return MemoryBudget.ofMemberHeap(Runtime.getRuntime().maxMemory());
    }

    @Provides
    static NodeConfig nodeConfig(
            ServerConfig config, Bootstrap bootstrap, PluginRegistry plugins, MemoryBudget memory) {
        StorageProvider log =
                plugins.findStoragePlugin(config.storage().log(), Part.LOG).provider();
        StorageProvider state =
                plugins.findStoragePlugin(config.storage().state(), Part.STATE).provider();
        // A log that is not durable is held in memory.
        long maxLogBytes =
                log.capabilities().durable()
                        ? config.backup()
                                .map(BackupConfig::maxLogBytes)
                                .orElse(NodeConfig.DEFAULT_MAX_LOG_BYTES)
                        : Stores.memoryBudgetBytes(memory, Part.LOG);
        InitialMembership membership = bootstrap.membership();
        ServerConfig.Raft raft = config.raft();
        List<String> advertisedPeerUrls = MemberUrl.toStrings(config.addresses().advertisePeer());
        return new NodeConfig(
                config.name(),
                MemberUrl.toStrings(config.addresses().advertiseClient()),
                // Peers know an initial member by its discovered URLs, which may be spelled
                // differently.
                config.bootstrap().existing() ? advertisedPeerUrls : membership.localPeerUrls(),
                membership.peerUrlsByName(),
                membership.token(),
                raft.snapshotCount(),
                NodeConfig.DEFAULT_CHECKPOINT_BYTES,
                raft.catchUpEntries(),
                maxLogBytes,
                raft.heartbeat(),
                raft.electionTicks(),
                config.limits().maxRequestBytes(),
                raft.preVote(),
                raft.leaseCheckpoint(),
                config.maintenance(),
                config.auth().tokens(),
                memory,
                state.capabilities().stateInHeap());
    }

    @Provides
    static ClusterSettings clusterSettings(
            ServerConfig config, PeerNetwork network, Bootstrap bootstrap, PluginRegistry plugins) {
        ServerConfig.Cluster cluster = config.cluster();
        return new ClusterSettings(
                Optional.of(network),
                cluster.strictReconfigCheck(),
                cluster.maxLearners(),
                bootstrap.clusterToJoin(),
                cluster.forceNewCluster(),
                cluster.electionTickAdvance(),
                Stores.isDurable(config.storage(), plugins)
                        ? new IdentityFile(config.memberDir())
                        : IdentityStore.NONE);
    }

    @Provides
    @Singleton
    static Optional<AuthenticationPlugins> authenticationPlugins(
            ServerConfig config, PluginRegistry plugins, MemoryBudget memory) {
        return AuthenticationPluginsFactory.open(config, plugins, memory);
    }

    @Provides
    @Singleton
    static Optional<AdmissionChain> admission(
            ServerConfig config, PluginRegistry plugins, MetricRegistry metrics) {
        return AdmissionChainFactory.open(config, plugins, metrics);
    }

    @Provides
    @Singleton
    static Optional<ContinuousBackup> backup(
            ServerConfig config,
            PluginRegistry plugins,
            MemoryBudget memory,
            MetricRegistry metrics) {
        return config.backup()
                .map(backup ->
                        ContinuousBackupFactory.open(backup, config, plugins, memory, metrics));
    }

    @Provides
    @Singleton
    static Node node(
            NodeConfig config,
            ClusterSettings cluster,
            Stores stores,
            MetricRegistry metrics,
            PeerNetwork network,
            Optional<AuthenticationPlugins> authenticationPlugins,
            Optional<AdmissionChain> admission,
            Optional<ContinuousBackup> backup,
            ServerLifecycle lifecycle) {
        backup.ifPresent(lifecycle::subscribe);
        Node node = Node.start(config, cluster, stores.log(), stores.state(), metrics, lifecycle);
        authenticationPlugins.ifPresent(node.authentication()::delegateTo);
        admission.ifPresent(node.admission()::enable);
        network.nodeStarted(node);
        lifecycle.nodeStarted(node);
        return node;
    }
}
