package io.quorate.e2e.migration;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.StatusResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster of etcd and Quorate processes, with the membership operations that an operator
 * performs. Each operation is retried until it succeeds. Not thread-safe.
 */
final class MixedCluster implements AutoCloseable {
    static final String PASSWORD = "secret";

    private final Members processes;
    private final String peerScheme;
    private final Function<Path, List<String>> flags;
    private final Map<Member, Client> clients = new LinkedHashMap<>();
    private final Map<Member, Long> ids = new HashMap<>();
    private int createdCount;

    /**
     * Creates an empty cluster.
     *
     * @param flags returns the flags for members that run a given binary
     */
    MixedCluster(Members processes, String peerScheme, Function<Path, List<String>> flags) {
        this.processes = processes;
        this.peerScheme = peerScheme;
        this.flags = flags;
    }

    /** Bootstraps the cluster with one member per binary. */
    void bootstrap(Path... programs) {
        List<Member> initialMembers = Stream.of(programs).map(this::create).toList();
        for (Member member : initialMembers) member.addFlags(initialCluster()).launch();
        for (Member member : initialMembers) {
            member.awaitLog("ready to serve client requests");
            ids.put(member, status(member).getHeader().getMemberId());
        }
    }

    /** Adds a learner and starts it. */
    Member join(Path program) {
        List<Member> others = members();
        Client client = client(others.getLast());
        Member member = create(program);
        retry(() -> {
            if (findInMemberList(client, member).isEmpty()) {
                client.cluster().add(List.of(peerUrl(member)), true);
            }
            return member;
        });
        // The new member may contact any existing member, and exits if that one does not know it
        // yet.
        for (Member other : others) {
            ids.put(
                    member,
                    retry(() -> findInMemberList(client(other), member)).orElseThrow().getID());
        }
        member.addFlags(initialCluster(), "--initial-cluster-state=existing").start();
        return member;
    }

    /** Promotes a learner through the given member. */
    void promote(Member learner, Member via) {
        retry(() -> {
            if (findInMemberList(client(via), learner).orElseThrow().getIsLearner()) {
                // The leader validates the token, and does not know tokens issued before its
                // snapshot.
                try (Client freshClient = Client.connect(client(via).config())) {
                    freshClient.cluster().promote(ids.get(learner));
                }
            }
            return learner;
        });
        Cluster.await(
                () -> !status(learner).getIsLearner(), () -> ": promotion of " + learner.name());
    }

    /** Transfers leadership to a member. */
    void transferLeadership(Member transferee) {
        retry(() -> client(leader()).maintenance().moveLeader(ids.get(transferee)));
    }

    /** Removes a member and waits for it to exit. */
    void remove(Member member) {
        clients.remove(member).close();
        Client client = client(members().getFirst());
        retry(() -> {
            if (findInMemberList(client, member).isPresent()) {
                client.cluster().remove(ids.get(member));
            }
            return member;
        });
        member.awaitExit();
    }

    Member leader() {
        return retry(() ->
                members().stream()
                        .filter(member -> status(member).getLeader() == ids.get(member))
                        .findAny()
                        .orElseThrow(Status.UNAVAILABLE::asRuntimeException));
    }

    /** Returns the members, oldest first. */
    List<Member> members() {
        return List.copyOf(clients.keySet());
    }

    /** Returns a client for this member only, which authenticates as root. */
    Client client(Member member) {
        return clients.get(member);
    }

    /** Retries a request that is rejected or times out, and fails if that persists. */
    static <T> T retry(Supplier<T> call) {
        var response = new AtomicReference<T>();
        var failure = new AtomicReference<StatusRuntimeException>();
        Cluster.await(
                () -> {
                    try {
                        response.set(call.get());
                        return true;
                    } catch (StatusRuntimeException e) {
                        failure.set(e);
                        return false;
                    }
                },
                () -> ": " + failure.get());
        return response.get();
    }

    private Member create(Path program) {
        boolean isQuorate = program.equals(Binaries.quorate());
        String name = (isQuorate ? "quorate" : "etcd") + ++createdCount;
        Member member =
                processes
                        .create(name, program, flags.apply(program).toArray(String[]::new))
                        .asClusterMember();
        member.addFlags(
                "--name=" + name,
                "--listen-peer-urls=" + peerUrl(member),
                "--initial-advertise-peer-urls=" + peerUrl(member));
        if (isQuorate) member.addFlags("--transport=rafthttp");
        clients.put(
                member,
                Client.connect(
                        ClientConfig.of(member.endpoint()).withCredentials("root", PASSWORD)));
        return member;
    }

    private String initialCluster() {
        return members().stream()
                .map(member -> member.name() + "=" + peerUrl(member))
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
    }

    private String peerUrl(Member member) {
        return peerScheme + "://127.0.0.1:" + member.peerPort();
    }

    private StatusResponse status(Member member) {
        return retry(client(member).maintenance()::status);
    }

    private Optional<io.quorate.api.proto.Member> findInMemberList(Client client, Member member) {
        return client.cluster().list(true).getMembersList().stream()
                .filter(listedMember -> listedMember.getPeerURLsList().contains(peerUrl(member)))
                .findAny();
    }

    @Override
    public void close() {
        clients.values().forEach(Client::close);
    }
}
