package io.quorate.e2e.framework;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.StatusResponse;
import io.quorate.testing.TcpProxy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A cluster of server processes for tests of faults under load. A test can {@linkplain Member#kill
 * kill}, {@linkplain Member#pause freeze}, {@linkplain PeerNetwork#isolate cut off} and {@linkplain
 * #tryReplace replace} a member, and {@linkplain #clientProxy delay or drop} its responses.
 *
 * <p>The members get {@link Member#SHORT_TIMEOUT_FLAG}, so that brief faults cause elections. Only
 * the methods that return members or clients are thread-safe.
 */
public final class FaultInjectingCluster implements AutoCloseable {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

    private final PeerNetwork network = new PeerNetwork();
    private final List<Member> members = new ArrayList<>();
    private final Map<Member, TcpProxy> clientProxies = new HashMap<>();
    private final Set<Member> inMemoryMembers = new HashSet<>();
    private final Set<Member> removedMembers = new HashSet<>();

    /**
     * Starts the members and waits until all are ready.
     *
     * @param storage the storage plugin of each member
     * @param flags additional flags for all members
     */
    public FaultInjectingCluster(
            Members factory, String transport, List<String> storage, String... flags) {
        this(factory, transport, storage, member -> member.addFlags(flags));
    }

    /** Starts the members, after passing each to {@code configure}. */
    public FaultInjectingCluster(
            Members factory, String transport, List<String> storage, Consumer<Member> configure) {
        this(
                factory,
                transport,
                Collections.nCopies(storage.size(), Binaries.quorate()),
                storage,
                configure);
    }

    /** Starts a cluster with one member per binary, which may be etcd or Quorate. */
    public static FaultInjectingCluster startMixed(
            Members factory, List<Path> executables, String... flags) {
        List<String> storage = Collections.nCopies(executables.size(), "file");
        return new FaultInjectingCluster(
                factory, "rafthttp", executables, storage, member -> member.addFlags(flags));
    }

    private FaultInjectingCluster(
            Members factory,
            String transport,
            List<Path> executables,
            List<String> storage,
            Consumer<Member> configure) {
        Cluster cluster = new Cluster(factory, Binaries.quorate());
        for (int i = 0; i < storage.size(); i++) {
            String name = "n" + (i + 1);
            Path executable = executables.get(i);
            Member member = cluster.withMember(name).member(name).withExecutable(executable);
            // Low enough that restarted members sometimes need a snapshot.
            member.addFlags(Member.SHORT_TIMEOUT_FLAG, "--snapshot-count=400");
            if (executable.equals(Binaries.quorate())) {
                member.withProductionJit()
                        .addFlags(
                                "--transport=" + transport,
                                "--storage-log=" + storage.get(i),
                                "--storage-state=" + storage.get(i),
                                "--snapshot-catchup-entries=100");
            } else {
                String version = Exec.run(executable, "--version").output();
                String flagPrefix = version.contains("Version: 3.5.") ? "--experimental-" : "--";
                member.addFlags(flagPrefix + "snapshot-catchup-entries=100");
            }
            if (storage.get(i).equals("memory")) inMemoryMembers.add(member);
            network.add(member);
            configure.accept(member);
            members.add(member);
        }
        cluster.start();
    }

    /** Returns the members, in the order of their names. */
    public List<Member> members() {
        return members;
    }

    /** Returns the network between the members. */
    public PeerNetwork network() {
        return network;
    }

    /**
     * Returns the proxy in front of a member's client port. Its faults affect only the clients that
     * connect to {@linkplain TcpProxy#endpoint its endpoint}.
     */
    public TcpProxy clientProxy(Member member) {
        return clientProxies.computeIfAbsent(member, _ -> new TcpProxy(member.clientPort()));
    }

    /** Returns the client endpoints of all members. */
    public String[] endpoints() {
        return members.stream().map(Member::endpoint).toArray(String[]::new);
    }

    /** Returns a client that balances over all members. Its requests time out after 3 seconds. */
    public Client client() {
        return connect(endpoints());
    }

    /** Returns a client of one member. Its requests time out after 3 seconds. */
    public static Client client(Member member) {
        return connect(member.endpoint());
    }

    private static Client connect(String... endpoints) {
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(endpoints)
                        .connectTimeout(REQUEST_TIMEOUT)
                        .callTimeout(REQUEST_TIMEOUT)
                        .build());
    }

    /** Returns the status of a member, or empty if it does not respond within a second. */
    public static Optional<StatusResponse> status(Member member) {
        Duration timeout = Duration.ofSeconds(1);
        try (Client client =
                Client.connect(
                        ClientConfig.builder()
                                .endpoints(member.endpoint())
                                .connectTimeout(timeout)
                                .callTimeout(timeout)
                                .build())) {
            return Optional.of(client.maintenance().status());
        } catch (StatusRuntimeException unavailable) {
            return Optional.empty();
        }
    }

    /** Returns a member that reports itself as the leader. */
    public Optional<Member> leader() {
        return members.stream().filter(member -> member.isAlive() && leads(member)).findFirst();
    }

    private static boolean leads(Member member) {
        return status(member)
                .filter(status -> status.getLeader() == status.getHeader().getMemberId())
                .isPresent();
    }

    /**
     * Returns whether a member cannot simply be restarted, because it was removed or keeps its data
     * in memory.
     */
    public boolean needsReplacement(Member member) {
        return removedMembers.contains(member) || inMemoryMembers.contains(member);
    }

    /**
     * Removes a member, discards its data, and adds a new one with the same URLs. Returns false if
     * a membership change was rejected or timed out; the old member then keeps running unless it
     * was removed.
     */
    public boolean tryReplace(Member member) {
        try (Client client = client()) {
            for (var listed : client.cluster().list(true).getMembersList()) {
                if (listed.getPeerURLsList().contains(member.peerUrl())) {
                    client.cluster().remove(listed.getID());
                }
            }
            member.kill();
            removedMembers.add(member);
            client.cluster().add(List.of(member.peerUrl()), false);
        } catch (StatusRuntimeException e) {
            return false;
        }
        if (Files.exists(member.dataDir())) Members.deleteRecursively(member.dataDir());
        removedMembers.remove(member);
        member.addFlags("--initial-cluster-state=existing").launch();
        return true;
    }

    @Override
    public void close() {
        clientProxies.values().forEach(TcpProxy::close);
        network.close();
    }
}
