package io.quorate.embedded;

import io.quorate.embedded.internal.RunningMember;
import io.quorate.embedded.internal.ServerLoader;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** A restartable member of an {@link EmbeddedCluster}. Guarded by the cluster's lock. */
final class EmbeddedMember {
    private final String name;
    private final String endpoint;
    private final List<Map.Entry<String, Object>> flags;

    /** Null while the member is stopped. */
    private @Nullable RunningMember server;

    private EmbeddedMember(String name, String endpoint, List<Map.Entry<String, Object>> flags) {
        this.name = name;
        this.endpoint = endpoint;
        this.flags = flags;
    }

    /**
     * Creates the members of a new cluster without starting them.
     *
     * @param directory the data directory of a single member, or the parent of the data directories
     *     of several
     */
    static List<EmbeddedMember> initialMembers(
            int size, String storage, Path directory, EmbeddedOptions options, Path pluginsDir) {
        List<Map.Entry<String, Object>> userFlags = options.install(pluginsDir);
        Map<String, String> peerUrlsByName = new LinkedHashMap<>();
        for (int i = 0; i < size; i++) {
            peerUrlsByName.put("member-" + i, freeUrl(options.scheme("peer-")));
        }
        String initialCluster =
                peerUrlsByName.keySet().stream()
                        .map(name -> name + "=" + peerUrlsByName.get(name))
                        .collect(Collectors.joining(","));
        // A unique cluster token isolates this cluster from earlier ones that used the same ports.
        String token = UUID.randomUUID().toString();
        List<EmbeddedMember> members = new ArrayList<>();
        peerUrlsByName.forEach((name, peerUrl) -> {
            String clientUrl = freeUrl(options.scheme(""));
            Path dataDir = size == 1 ? directory : directory.resolve(name);
            List<Map.Entry<String, Object>> flags =
                    new ArrayList<>(
                            List.of(
                                    Map.entry("name", name),
                                    Map.entry("data-dir", dataDir),
                                    Map.entry("listen-peer-urls", peerUrl),
                                    Map.entry("initial-advertise-peer-urls", peerUrl),
                                    Map.entry("listen-client-urls", clientUrl),
                                    Map.entry("advertise-client-urls", clientUrl),
                                    Map.entry("initial-cluster", initialCluster),
                                    Map.entry("initial-cluster-token", token),
                                    Map.entry("storage-log", storage),
                                    Map.entry("storage-state", storage)));
            flags.addAll(userFlags);
            members.add(new EmbeddedMember(name, clientUrl, flags));
        });
        return List.copyOf(members);
    }

    private static String freeUrl(String scheme) {
        return scheme + "://" + PortAllocator.HOST + ":" + PortAllocator.nextFreePort();
    }

    String endpoint() {
        return endpoint;
    }

    boolean isRunning() {
        return server != null && !server.isTerminated();
    }

    /** Returns whether this member regards {@code leader} as its leader. Both must be running. */
    boolean recognizesAsLeader(EmbeddedMember leader) {
        return runningServer().leaderId() == leader.runningServer().id();
    }

    void start() {
        if (server == null) server = ServerLoader.start(flags);
    }

    void awaitReady(Duration timeout) {
        try {
            runningServer().ready().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(name + " did not become ready; see the server log", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "interrupted while waiting for " + name + " to start", e);
        }
    }

    void expireSessionOf(String heldName) {
        runningServer().expireSessionOf(heldName);
    }

    void stop() {
        if (server == null) return;
        server.stop();
        server = null;
    }

    private RunningMember runningServer() {
        return Objects.requireNonNull(server, "the member is stopped");
    }
}
