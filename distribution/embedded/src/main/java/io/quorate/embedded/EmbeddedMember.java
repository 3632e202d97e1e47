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
    private final List<String> flags;

    /** Null while the member is stopped. */
    private @Nullable RunningMember server;

    private EmbeddedMember(String name, String endpoint, List<String> flags) {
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
        List<String> userFlags = options.install(pluginsDir);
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
            List<String> flags =
                    new ArrayList<>(
                            List.of(
                                    "--name=" + name,
                                    "--data-dir=" + dataDir,
                                    "--listen-peer-urls=" + peerUrl,
                                    "--initial-advertise-peer-urls=" + peerUrl,
                                    "--listen-client-urls=" + clientUrl,
                                    "--advertise-client-urls=" + clientUrl,
                                    "--initial-cluster=" + initialCluster,
                                    "--initial-cluster-token=" + token,
                                    "--storage-log=" + storage,
                                    "--storage-state=" + storage));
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

    void stop() {
        if (server == null) return;
        server.stop();
        server = null;
    }

    private RunningMember runningServer() {
        return Objects.requireNonNull(server, "the member is stopped");
    }
}
