package io.quorate.embedded;

import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Addresses;
import io.quorate.engine.server.config.ServerConfig.Bootstrap;
import io.quorate.engine.server.config.ServerConfig.Limits;
import io.quorate.engine.server.config.ServerConfig.Raft;
import io.quorate.engine.server.config.ServerConfig.Storage;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** A restartable member of an {@link EmbeddedCluster}. Guarded by the cluster's lock. */
final class EmbeddedMember {
    private final ServerConfig config;

    /** Null while the member is stopped. */
    private @Nullable EtcdServer server;

    private EmbeddedMember(ServerConfig config) {
        this.config = config;
    }

    /**
     * Creates the members of a new cluster without starting them.
     *
     * @param directory the data directory of a single member, or the parent of the data directories
     *     of several
     */
    static List<EmbeddedMember> initialMembers(int size, String storage, Path directory) {
        Map<String, MemberUrl> peerUrlsByName = new LinkedHashMap<>();
        for (int i = 0; i < size; i++) peerUrlsByName.put("member-" + i, freeUrl());
        String initialCluster =
                peerUrlsByName.keySet().stream()
                        .map(name -> name + "=" + peerUrlsByName.get(name))
                        .collect(Collectors.joining(","));
        // A unique cluster token isolates this cluster from earlier ones that used the same ports.
        Bootstrap bootstrap = new Bootstrap(initialCluster, false, UUID.randomUUID().toString());
        List<EmbeddedMember> members = new ArrayList<>();
        for (String name : peerUrlsByName.keySet()) {
            List<MemberUrl> peerUrls = List.of(peerUrlsByName.get(name));
            List<MemberUrl> clientUrls = List.of(freeUrl());
            members.add(
                    new EmbeddedMember(
                            new ServerConfig(
                                    name,
                                    size == 1 ? directory : directory.resolve(name),
                                    Optional.empty(),
                                    new Addresses(
                                            peerUrls, clientUrls, List.of(), peerUrls, clientUrls),
                                    bootstrap,
                                    Raft.DEFAULT,
                                    Limits.DEFAULT,
                                    Storage.of(storage))));
        }
        return List.copyOf(members);
    }

    private static MemberUrl freeUrl() {
        return MemberUrl.parse("http://" + PortAllocator.HOST + ":" + PortAllocator.nextFreePort());
    }

    String endpoint() {
        return config.addresses().advertiseClient().getFirst().text();
    }

    boolean isRunning() {
        return server != null && !server.terminated().isDone();
    }

    /** Returns whether this member regards {@code leader} as its leader. Both must be running. */
    boolean recognizesAsLeader(EmbeddedMember leader) {
        return runningServer().node().leader() == leader.runningServer().node().memberId();
    }

    void start() {
        if (server == null) server = EtcdServer.start(config);
    }

    void awaitReady(Duration timeout) {
        try {
            runningServer().ready().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(
                    config.name() + " did not become ready; see the server log", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "interrupted while waiting for " + config.name() + " to start", e);
        }
    }

    void stop() {
        if (server == null) return;
        // Skip the leadership transfer: the transferee may have just stopped, and the transfer
        // would then time out.
        server.node().skipLeadershipTransfer();
        server.close();
        server = null;
    }

    private EtcdServer runningServer() {
        return Objects.requireNonNull(server, "the member is stopped");
    }
}
