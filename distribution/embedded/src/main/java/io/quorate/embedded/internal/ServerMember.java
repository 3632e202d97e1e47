package io.quorate.embedded.internal;

import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Addresses;
import io.quorate.engine.server.config.ServerConfig.Bootstrap;
import io.quorate.engine.server.config.ServerConfig.Limits;
import io.quorate.engine.server.config.ServerConfig.Raft;
import io.quorate.engine.server.config.ServerConfig.Storage;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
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
        List<MemberUrl> peerUrls = MemberUrl.parseList(peerUrl);
        List<MemberUrl> clientUrls = MemberUrl.parseList(clientUrl);
        this.server =
                EtcdServer.start(
                        new ServerConfig(
                                name,
                                dataDir,
                                Optional.empty(),
                                new Addresses(
                                        peerUrls, clientUrls, List.of(), peerUrls, clientUrls),
                                new Bootstrap(initialCluster, false, token),
                                Raft.DEFAULT,
                                Limits.DEFAULT,
                                Storage.of(storage)));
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
