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
 * A cluster whose members are processes of etcd and of this server, and the steps by which an
 * operator changes it. Each step is tried until it is done. Used by one thread.
 */
final class MixedCluster implements AutoCloseable {
    static final String PASSWORD = "secret";

    private final Members processes;
    private final String peerScheme;
    private final Function<Path, List<String>> flags;
    private final Map<Member, Client> clients = new LinkedHashMap<>();
    private final Map<Member, Long> ids = new HashMap<>();
    private int created;

    /**
     * @param flags for the members that run a given program
     */
    MixedCluster(Members processes, String peerScheme, Function<Path, List<String>> flags) {
        this.processes = processes;
        this.peerScheme = peerScheme;
        this.flags = flags;
    }

    /** Founds the cluster with a member for each program. */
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
        // The new member asks any of them, and ends if that one has not heard of it.
        for (Member other : others) {
            ids.put(
                    member,
                    retry(() -> findInMemberList(client(other), member)).orElseThrow().getID());
        }
        member.addFlags(initialCluster(), "--initial-cluster-state=existing").start();
        return member;
    }

    /** Makes a learner a voter, by way of the member that is asked. */
    void promote(Member learner, Member via) {
        retry(() -> {
            if (findInMemberList(client(via), learner).orElseThrow().getIsLearner()) {
                // The leader judges the token, and knows none from before its snapshot.
                try (Client reauthenticated = Client.connect(client(via).config())) {
                    reauthenticated.cluster().promote(ids.get(learner));
                }
            }
            return learner;
        });
        Cluster.await(
                () -> !status(learner).getIsLearner(), () -> ": promotion of " + learner.name());
    }

    /** Hands the lead to a member. */
    void transferLeadership(Member transferee) {
        retry(() -> client(leader()).maintenance().moveLeader(ids.get(transferee)));
    }

    /** Removes a member, which must then end by itself. */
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

    /** The members, oldest first. */
    List<Member> members() {
        return List.copyOf(clients.keySet());
    }

    /** A client of this member alone, which is root while auth is on. */
    Client client(Member member) {
        return clients.get(member);
    }

    /** Repeats a call that the cluster refuses or leaves unanswered; fails when that lasts. */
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
        String name = (isQuorate ? "quorate" : "etcd") + ++created;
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
