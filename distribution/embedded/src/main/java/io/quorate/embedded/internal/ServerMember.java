package io.quorate.embedded.internal;

import static io.quorate.engine.node.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.node.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.node.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.node.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.node.settings.MemberSettings.NAME;
import static io.quorate.engine.node.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.node.settings.PluginSettings.STORAGE_STATE;

import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.config.ServerConfig;

import java.nio.file.Path;
import java.util.concurrent.Future;

/**
 * Runs an {@link EtcdServer}. Only {@link ServerLoader} may load this class, because the
 * application's class loader does not have the server.
 */
public final class ServerMember implements RunningMember {
    private final EtcdServer server;

    /** Starts a member with etcd's default settings. */
    public ServerMember(
            String name,
            Path dataDir,
            String storage,
            String peerUrl,
            String clientUrl,
            String initialCluster,
            String token) {
        this.server =
                EtcdServer.start(
                        ServerConfig.DEFAULT
                                .with(NAME, name)
                                .with(DATA_DIR, dataDir)
                                .with(LISTEN_PEER_URLS, peerUrl)
                                .with(INITIAL_ADVERTISE_PEER_URLS, peerUrl)
                                .with(LISTEN_CLIENT_URLS, clientUrl)
                                .with(ADVERTISE_CLIENT_URLS, clientUrl)
                                .with(INITIAL_CLUSTER, initialCluster)
                                .with(INITIAL_CLUSTER_TOKEN, token)
                                .with(STORAGE_LOG, storage)
                                .with(STORAGE_STATE, storage));
    }

    @Override
    public Future<?> ready() {
        return server.ready();
    }

    @Override
    public boolean isTerminated() {
        return server.terminated().isDone();
    }

    @Override
    public long id() {
        return server.node().memberId();
    }

    @Override
    public long leaderId() {
        return server.node().leader();
    }

    @Override
    public void stop() {
        // The transferee may have just stopped, and the transfer would then time out.
        server.node().skipLeadershipTransfer();
        server.close();
    }
}
