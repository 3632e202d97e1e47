package io.quorate.e2e.framework;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.StatusResponse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A cluster of server processes whose members can be killed, paused, partitioned and replaced under
 * load. Peer traffic passes through a {@link PeerNetwork} proxy.
 */
public final class FaultInjectingCluster implements AutoCloseable {
    private static final long NO_PROCESS = -1;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

    private final Members memberFactory;
    private final String transport;
    private final Consumer<Member> customizer;
    private final String[] flags;
    private final PeerNetwork network = new PeerNetwork();
    private final List<Node> nodes = new ArrayList<>();

    /**
     * Starts the members and waits until all are ready.
     *
     * @param storage the storage plugin of each member
     * @param flags additional flags for all members
     */
    public FaultInjectingCluster(
            Members memberFactory, String transport, List<String> storage, String... flags) {
        this(memberFactory, transport, storage, Map.of(), flags);
    }

    /** Starts the members with additional environment variables. */
    public FaultInjectingCluster(
            Members memberFactory,
            String transport,
            List<String> storage,
            Map<String, String> environment,
            String... flags) {
        this(
                memberFactory,
                transport,
                storage,
                member -> environment.forEach(member::withEnv),
                flags);
    }

    /** Starts the members, and passes each one, including replacements, to a customizer first. */
    public FaultInjectingCluster(
            Members memberFactory,
            String transport,
            List<String> storage,
            Consumer<Member> customizer,
            String... flags) {
        this(
                memberFactory,
                transport,
                Collections.nCopies(storage.size(), Binaries.quorate()),
                storage,
                customizer,
                flags);
    }

    /** Starts a cluster with one member per binary, which may be etcd or Quorate. */
    public static FaultInjectingCluster startMixed(
            Members memberFactory, List<Path> executables, String... flags) {
        return new FaultInjectingCluster(
                memberFactory,
                "rafthttp",
                executables,
                Collections.nCopies(executables.size(), "file"),
                _ -> {},
                flags);
    }

    private FaultInjectingCluster(
            Members memberFactory,
            String transport,
            List<Path> executables,
            List<String> storage,
            Consumer<Member> customizer,
            String... flags) {
        this.customizer = customizer;
        this.flags = flags;
        this.memberFactory = memberFactory;
        this.transport = transport;
        for (int i = 0; i < storage.size(); i++) {
            nodes.add(new Node("n" + (i + 1), executables.get(i), storage.get(i)));
        }
        String initialCluster =
                nodes.stream().map(Node::initialClusterEntry).collect(Collectors.joining(","));
        nodes.forEach(node -> node.process = createMember(node, initialCluster, "new"));
        List<CompletableFuture<String>> readyFutures =
                nodes.stream().map(node -> node.process.whenReady()).toList();
        nodes.forEach(node -> node.process.launch());
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).process.await(readyFutures.get(i));
        }
    }

    private Member createMember(Node node, String initialCluster, String initialClusterState) {
        String clientUrl = "http://" + node.endpoint();
        Member member =
                memberFactory.create(
                        node.name,
                        node.executable,
                        "--name=" + node.name,
                        "--listen-client-urls=" + clientUrl,
                        "--advertise-client-urls=" + clientUrl,
                        "--listen-peer-urls=http://127.0.0.1:" + node.peerPort,
                        "--initial-advertise-peer-urls=" + node.peerUrl(),
                        "--initial-cluster=" + initialCluster,
                        "--initial-cluster-state=" + initialClusterState,
                        // Low enough that restarted members sometimes need a snapshot.
                        "--snapshot-count=400");
        if (node.executable.equals(Binaries.quorate())) {
            member.withProductionJit();
            member.addFlags(
                    "--transport=" + transport,
                    "--storage-log=" + node.storage,
                    "--storage-state=" + node.storage,
                    "--snapshot-catchup-entries=100");
        } else {
            String version =
                    Exec.run(List.of(node.executable.toString(), "--version"), Map.of(), "")
                            .stdout();
            String flagPrefix = version.contains("Version: 3.5.") ? "--experimental-" : "--";
            member.addFlags(flagPrefix + "snapshot-catchup-entries=100");
        }
        customizer.accept(member);
        return member.addFlags(flags);
    }

    /** A slot in the cluster: a name and ports that a replacement member reuses. */
    public final class Node {
        public final String name;
        private final Path executable;
        private final String storage;
        private final int clientPort = Member.freePort();
        private final int peerPort = Member.freePort();
        private final int proxyPort;
        private Member process;
        private boolean removed;

        private Node(String name, Path executable, String storage) {
            this.executable = executable;
            this.name = name;
            this.storage = storage;
            this.proxyPort =
                    network.addProxy(
                            name, peerPort, () -> process.isAlive() ? process.pid() : NO_PROCESS);
        }

        public Member process() {
            return process;
        }

        public String endpoint() {
            return "127.0.0.1:" + clientPort;
        }

        public int clientPort() {
            return clientPort;
        }

        public String peerUrl() {
            return "http://127.0.0.1:" + proxyPort;
        }

        private String initialClusterEntry() {
            return name + "=" + peerUrl();
        }

        /**
         * Returns whether the member cannot simply be restarted, because it was removed or keeps
         * its data in memory.
         */
        public boolean needsReplacement() {
            return removed || storage.equals("memory");
        }

        public boolean isAlive() {
            return process.isAlive();
        }

        /** Sends SIGKILL. */
        public void kill() {
            process.kill();
        }

        /** Restarts the member on its data, without waiting for it to be ready. */
        public void start() {
            process.launch();
        }

        /** Returns the value of a metric, summed over all label sets. */
        public double metric(String metricName) {
            return Member.metric(endpoint(), metricName, "");
        }

        /** Returns the resident set size in bytes. */
        public long residentBytes() {
            return process.residentBytes();
        }

        /** Sends SIGSTOP. */
        public void pause() {
            signal("-STOP");
        }

        /** Sends SIGCONT. */
        public void resume() {
            signal("-CONT");
        }

        private void signal(String signal) {
            try {
                Process kill =
                        new ProcessBuilder("kill", signal, Long.toString(process.pid())).start();
                if (!kill.waitFor(10, TimeUnit.SECONDS)) {
                    throw new AssertionError("kill " + signal + " timed out");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        /** Returns a client for this member only. */
        public Client client() {
            return Client.connect(
                    ClientConfig.of(endpoint()).withTimeouts(REQUEST_TIMEOUT, REQUEST_TIMEOUT));
        }

        public Optional<StatusResponse> status() {
            try (Client client =
                    Client.connect(
                            ClientConfig.of(endpoint())
                                    .withTimeouts(Duration.ofSeconds(1), Duration.ofSeconds(1)))) {
                return Optional.of(client.maintenance().status());
            } catch (StatusRuntimeException unavailable) {
                return Optional.empty();
            }
        }
    }

    public List<Node> nodes() {
        return nodes;
    }

    /** Returns a client that balances over all members. */
    public Client client() {
        String[] endpoints = nodes.stream().map(Node::endpoint).toArray(String[]::new);
        return Client.connect(
                ClientConfig.of(endpoints).withTimeouts(REQUEST_TIMEOUT, REQUEST_TIMEOUT));
    }

    /** Returns a member that reports itself as the leader. */
    public Optional<Node> leader() {
        for (Node node : nodes) {
            Optional<StatusResponse> status = node.isAlive() ? node.status() : Optional.empty();
            if (status.isPresent()
                    && status.get().getLeader() == status.get().getHeader().getMemberId()) {
                return Optional.of(node);
            }
        }
        return Optional.empty();
    }

    /** Partitions a member from all others, in both directions. */
    public void isolate(Node victim) {
        for (Node other : nodes) {
            if (other != victim) {
                network.partition(victim.name, other.name);
            }
        }
    }

    /** Delays the links unequally, and describes the delays; see {@link PeerNetwork#delayLinks}. */
    public String delayLinks(long seed) {
        return network.delayLinks(seed);
    }

    /** Returns the other members, in ascending order of their delay to this one. */
    public List<Node> peersByDelay(Node node) {
        return nodes.stream()
                .filter(peer -> peer != node)
                .sorted(Comparator.comparing(peer -> network.delay(node.name, peer.name)))
                .toList();
    }

    /** Blocks the traffic from one member to another, but not the opposite direction. */
    public void block(Node from, Node to) {
        network.block(from.name, to.name);
    }

    /** Limits the traffic from each other member to this one, in bytes per second. */
    public void throttle(Node receiver, long bytesPerSecond) {
        for (Node other : nodes) {
            if (other != receiver) {
                network.throttle(other.name, receiver.name, bytesPerSecond);
            }
        }
    }

    /** Returns the bytes that have passed a throttled link. */
    public long bytesTransferred(Node from, Node to) {
        return network.bytesTransferred(from.name, to.name);
    }

    public void heal() {
        network.heal();
    }

    /**
     * Removes a member, discards its data, and adds a new one with the same URLs. Returns false if
     * a membership change was rejected or timed out; the old member then keeps running unless it
     * was removed.
     */
    public boolean tryReplace(Node node) {
        try (Client client = client()) {
            Optional<Long> id =
                    client.cluster().list(true).getMembersList().stream()
                            .filter(member -> member.getPeerURLsList().contains(node.peerUrl()))
                            .map(member -> member.getID())
                            .findFirst();
            if (id.isPresent()) {
                client.cluster().remove(id.get());
            }
            node.kill();
            node.removed = true;
            client.cluster().add(List.of(node.peerUrl()), false);
        } catch (StatusRuntimeException e) {
            return false;
        }
        String initialCluster =
                nodes.stream().map(Node::initialClusterEntry).collect(Collectors.joining(","));
        node.process = createMember(node, initialCluster, "existing");
        node.removed = false;
        node.process.launch();
        return true;
    }

    @Override
    public void close() {
        network.close();
    }
}
