package io.quorate.e2e.migration;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.StatusResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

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

    /**
     * Set with {@code -Dreference.oldPatch=true} for an etcd release that has the known differences
     * of docs/reference/mixed-clusters.md, which the tests then avoid.
     */
    static final boolean OLD_PATCH = Boolean.getBoolean("reference.oldPatch");

    private final Members memberFactory;
    private final String peerScheme;
    private final Function<Path, List<String>> flagsForExecutable;
    private final Map<Member, Client> clients = new LinkedHashMap<>();
    private final Map<Member, Long> memberIds = new HashMap<>();
    private int createdCount;

    /**
     * Creates an empty cluster.
     *
     * @param flagsForExecutable returns the flags for members that run a given binary
     */
    MixedCluster(
            Members memberFactory,
            String peerScheme,
            Function<Path, List<String>> flagsForExecutable) {
        this.memberFactory = memberFactory;
        this.peerScheme = peerScheme;
        this.flagsForExecutable = flagsForExecutable;
    }

    /** Bootstraps the cluster with one member per binary. */
    void bootstrap(Path... executables) {
        List<Member> initialMembers = Stream.of(executables).map(this::createMember).toList();
        for (Member member : initialMembers) member.addFlags(initialClusterFlag()).launch();
        for (Member member : initialMembers) {
            member.awaitLog("ready to serve client requests");
            memberIds.put(member, status(member).getHeader().getMemberId());
        }
    }

    /** Adds a learner and starts it. */
    Member addAndStartLearner(Path executable) {
        List<Member> existingMembers = members();
        Client client = client(existingMembers.getLast());
        Member member = createMember(executable);
        retry(() -> {
            if (findInMemberList(client, member).isEmpty()) {
                client.cluster().add(List.of(peerUrl(member)), true);
            }
            return member;
        });
        // The new member may contact any existing member, and exits if that one does not know it
        // yet.
        for (Member other : existingMembers) {
            memberIds.put(
                    member,
                    retry(() -> findInMemberList(client(other), member)).orElseThrow().getID());
        }
        member.addFlags(initialClusterFlag(), "--initial-cluster-state=existing").start();
        return member;
    }

    /** Promotes a learner through the given member. */
    void promote(Member learner, Member via) {
        retry(() -> {
            if (findInMemberList(client(via), learner).orElseThrow().getIsLearner()) {
                // Use a new token: the leader validates it, and does not know tokens issued before
                // its snapshot.
                try (Client freshClient = Client.connect(client(via).config())) {
                    freshClient.cluster().promote(memberIds.get(learner));
                }
            }
            return learner;
        });
        Wait.until(() -> !status(learner).getIsLearner(), () -> ": promotion of " + learner.name());
    }

    /** Transfers leadership to a member. */
    void transferLeadership(Member transferee) {
        retry(() -> client(leader()).maintenance().moveLeader(memberIds.get(transferee)));
    }

    /** Removes a member and waits for it to exit. */
    void remove(Member member) {
        clients.remove(member).close();
        Client client = client(members().getFirst());
        retry(() -> {
            if (findInMemberList(client, member).isPresent()) {
                client.cluster().remove(memberIds.get(member));
            }
            return member;
        });
        member.awaitExit();
    }

    Member leader() {
        return retry(() ->
                members().stream()
                        .filter(member -> status(member).getLeader() == memberIds.get(member))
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
        Wait.until(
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

    private Member createMember(Path executable) {
        boolean isQuorate = executable.equals(Binaries.quorate());
        String name = (isQuorate ? "quorate" : "etcd") + ++createdCount;
        Member member =
                memberFactory
                        .create(
                                name,
                                executable,
                                flagsForExecutable.apply(executable).toArray(String[]::new))
                        .asClusterMember();
        member.addFlags(
                "--name=" + name,
                "--listen-peer-urls=" + peerUrl(member),
                "--initial-advertise-peer-urls=" + peerUrl(member));
        if (isQuorate) member.addFlags("--transport=rafthttp");
        clients.put(
                member,
                Client.connect(
                        ClientConfig.builder()
                                .endpoints(member.endpoint())
                                .credentials("root", PASSWORD)
                                .build()));
        return member;
    }

    private String initialClusterFlag() {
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
