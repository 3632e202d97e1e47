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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Three server processes as one cluster, each behind a relay that can be silenced, to be killed,
 * stopped, cut off and replaced while clients are at work.
 */
public final class FaultInjectingCluster implements AutoCloseable {
    private static final long NO_PROCESS = -1;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

    private final Members members;
    private final String transport;
    private final Map<String, String> environment;
    private final String[] flags;
    private final PeerNetwork network = new PeerNetwork();
    private final List<Node> nodes = new ArrayList<>();

    /**
     * Starts the members and waits until all serve.
     *
     * @param storage plugin of each member
     * @param flags more, for all of them
     */
    public FaultInjectingCluster(
            Members members, String transport, List<String> storage, String... flags) {
        this(members, transport, storage, Map.of(), flags);
    }

    /**
     * As above.
     *
     * @param environment variables of all processes
     */
    public FaultInjectingCluster(
            Members members,
            String transport,
            List<String> storage,
            Map<String, String> environment,
            String... flags) {
        this(
                members,
                transport,
                Collections.nCopies(storage.size(), Binaries.quorate()),
                storage,
                environment,
                flags);
    }

    /** A cluster with members of etcd's own: one member for each program. */
    public static FaultInjectingCluster mixed(
            Members members, List<Path> programs, String... flags) {
        return new FaultInjectingCluster(
                members,
                "rafthttp",
                programs,
                Collections.nCopies(programs.size(), "file"),
                Map.of(),
                flags);
    }

    private FaultInjectingCluster(
            Members members,
            String transport,
            List<Path> programs,
            List<String> storage,
            Map<String, String> environment,
            String... flags) {
        this.environment = environment;
        this.flags = flags;
        this.members = members;
        this.transport = transport;
        if (transport.equals("rafthttp")) network.noDelay();
        for (int i = 0; i < storage.size(); i++) {
            nodes.add(new Node("n" + (i + 1), programs.get(i), storage.get(i)));
        }
        String initialCluster =
                nodes.stream().map(Node::initialClusterEntry).collect(Collectors.joining(","));
        nodes.forEach(node -> node.process = create(node, initialCluster, "new"));
        List<CompletableFuture<String>> ready =
                nodes.stream().map(node -> node.process.whenReady()).toList();
        nodes.forEach(node -> node.process.launch());
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).process.await(ready.get(i));
        }
    }

    private Member create(Node node, String initialCluster, String state) {
        String clientUrl = "http://" + node.endpoint();
        Member member =
                members.create(
                        node.name,
                        node.program,
                        "--name=" + node.name,
                        "--listen-client-urls=" + clientUrl,
                        "--advertise-client-urls=" + clientUrl,
                        "--listen-peer-urls=http://127.0.0.1:" + node.peerPort,
                        "--initial-advertise-peer-urls=" + node.peerUrl(),
                        "--initial-cluster=" + initialCluster,
                        "--initial-cluster-state=" + state,
                        // So that members that come back get snapshots too.
                        "--snapshot-count=400");
        if (node.program.equals(Binaries.quorate())) {
            member.withProductionJit();
            member.addFlags(
                    "--transport=" + transport,
                    "--storage-log=" + node.storage,
                    "--storage-state=" + node.storage,
                    "--snapshot-catchup-entries=100");
        } else {
            String version =
                    Exec.run(List.of(node.program.toString(), "--version"), Map.of(), "").stdout();
            String prefix = version.contains("Version: 3.5.") ? "--experimental-" : "--";
            member.addFlags(prefix + "snapshot-catchup-entries=100");
        }
        environment.forEach(member::withEnv);
        return member.addFlags(flags);
    }

    /** Where a member runs: its name and its ports, which a new one in its place has again. */
    public final class Node {
        public final String name;
        private final Path program;
        private final String storage;
        private final int clientPort = Member.freePort();
        private final int peerPort = Member.freePort();
        private final int relayPort;
        private Member process;
        private boolean removed;

        private Node(String name, Path program, String storage) {
            this.program = program;
            this.name = name;
            this.storage = storage;
            this.relayPort =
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
            return "http://127.0.0.1:" + relayPort;
        }

        private String initialClusterEntry() {
            return name + "=" + peerUrl();
        }

        /** Whether what is killed here has lost all it had, or its membership, and is replaced. */
        public boolean needsReplacement() {
            return removed || storage.equals("memory");
        }

        public boolean isAlive() {
            return process.isAlive();
        }

        /** SIGKILL. */
        public void kill() {
            process.kill();
        }

        /** Starts it again on its data, without waiting. */
        public void start() {
            process.launch();
        }

        /** Bytes of memory that the process has now. */
        public long residentBytes() {
            return process.residentBytes();
        }

        /** SIGSTOP. */
        public void pause() {
            signal("-STOP");
        }

        /** SIGCONT. */
        public void resume() {
            signal("-CONT");
        }

        private void signal(String signal) {
            try {
                Process kill =
                        new ProcessBuilder("kill", signal, Long.toString(process.pid())).start();
                if (!kill.waitFor(10, TimeUnit.SECONDS)) {
                    throw new AssertionError("kill " + signal + " hangs");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        /** A client that talks to this member only. */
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

    /** A client that goes round all members. */
    public Client client() {
        String[] endpoints = nodes.stream().map(Node::endpoint).toArray(String[]::new);
        return Client.connect(
                ClientConfig.of(endpoints).withTimeouts(REQUEST_TIMEOUT, REQUEST_TIMEOUT));
    }

    /** The member that leads by its own account. */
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

    /** Nothing gets from this member to the others or back. */
    public void isolate(Node victim) {
        for (Node other : nodes) {
            if (other != victim) {
                network.partition(victim.name, other.name);
            }
        }
    }

    /** What others send to this member comes through at this rate, in bytes per second. */
    public void throttle(Node receiver, long rate) {
        for (Node other : nodes) {
            if (other != receiver) {
                network.throttle(other.name, receiver.name, rate);
            }
        }
    }

    /** Bytes from one to the other that was slowed. */
    public long bytesTransferred(Node from, Node to) {
        return network.bytesTransferred(from.name, to.name);
    }

    public void heal() {
        network.heal();
    }

    /**
     * Removes a member, loses its data, and adds another at the same URLs; false when the cluster
     * refused or did not answer, and the old one goes on if it is still a member.
     */
    public boolean replace(Node node) {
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
        node.process = create(node, initialCluster, "existing");
        node.removed = false;
        node.process.launch();
        return true;
    }

    @Override
    public void close() {
        network.close();
    }
}
