package io.quorate.e2e.cluster;

import com.google.protobuf.ByteString;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.MoveLeaderRequest;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.auth.Permission;
import io.quorate.e2e.clients.JetcdScenario;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A cluster configured as in production: mutual TLS for clients and peers, and auth enabled. Tests
 * connect to one {@linkplain #follower follower} as the user {@code app}, who may read and write
 * all keys but is not root. Not thread-safe.
 */
public final class ProductionCluster implements AutoCloseable {
    private static final String USER = "app";
    private static final String PASSWORD = "secret";

    private final Certificates certificates;
    private final Cluster cluster;
    private final List<Member> activeMembers = new ArrayList<>();
    private final Map<Member, ManagedChannel> rootChannels = new HashMap<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Member follower;

    /** Issues the certificates that a cluster needs; several clusters may share them. */
    public static Certificates issueCertificates(Path directory) throws Exception {
        Certificates certificates = new Certificates(directory);
        // The client certificate's Common Name matches no user, so that only the token grants
        // permissions.
        for (String name : List.of("member", "root", "client", USER)) {
            certificates.issueForJdk(name);
        }
        return certificates;
    }

    /** Returns the {@code --auth-token} flag for {@code simple} or {@code jwt} tokens. */
    public static String tokenFlag(String type, Certificates certificates) {
        return type.equals("simple")
                ? "--auth-token=simple"
                : "--auth-token=jwt,sign-method=ES256,ttl=1h,pub-key=%s,priv-key=%s"
                        .formatted(certificates.certificate("member"), certificates.key("member"));
    }

    /**
     * Starts the members and enables auth.
     *
     * @param size 3, or 1 for a reference server, whose "follower" is its leader
     * @param flags additional flags for every member
     */
    ProductionCluster(
            Members members, Path executable, Certificates certificates, int size, String... flags)
            throws IOException {
        this(members, executable, certificates, size, member -> member.addFlags(flags));
    }

    /** Starts the members, after passing each to {@code configure}, and enables auth. */
    public ProductionCluster(
            Members members,
            Path executable,
            Certificates certificates,
            int size,
            Consumer<Member> configure)
            throws IOException {
        this.certificates = certificates;
        this.cluster = new Cluster(members, executable).withTls();
        for (int i = 1; i <= size; i++) {
            Member member = cluster.withMember("m" + i).member("m" + i).withProductionJit();
            configure.accept(member);
            for (String prefix : List.of("--", "--peer-")) {
                member.addFlags(
                        prefix + "cert-file=" + certificates.certificate("member"),
                        prefix + "key-file=" + certificates.key("member"),
                        prefix + "trusted-ca-file=" + certificates.ca(),
                        prefix + "client-cert-auth");
            }
            activeMembers.add(member.addFlags("--peer-cert-allowed-cn=member"));
        }
        cluster.start();
        for (Member member : activeMembers) rootChannels.put(member, connect(member, "root"));
        Member leader = awaitLeader();
        this.follower =
                activeMembers.stream()
                        .filter(candidate -> candidate != leader)
                        .findFirst()
                        .orElse(leader);
        enableAuth();
    }

    private void enableAuth() {
        var auth = AuthGrpc.newBlockingStub(rootChannels.get(follower));
        for (String name : List.of("root", USER)) {
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
            auth.userAdd(
                    AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
            auth.userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
        }
        ByteString zero = ByteString.copyFrom(new byte[1]);
        var allKeysPermission =
                Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(zero)
                        .setRangeEnd(zero);
        auth.roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(USER)
                        .setPerm(allKeysPermission)
                        .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    /** Returns the member that clients connect to. */
    Member follower() {
        return follower;
    }

    /** Connects jetcd to the follower as the unprivileged user; the caller closes it. */
    Client connectJetcd() throws IOException {
        return connectJetcd("client")
                .user(JetcdScenario.bytes(USER))
                .password(JetcdScenario.bytes(PASSWORD))
                .build();
    }

    /** Connects jetcd to the follower as root, authenticated by certificate. */
    Client connectJetcdAsRoot() throws IOException {
        return connectJetcd("root").build();
    }

    private ClientBuilder connectJetcd(String certificateName) throws IOException {
        File certificate = new File(certificates.certificate(certificateName));
        File key = new File(certificates.key(certificateName));
        return Client.builder()
                .endpoints(follower.endpoint())
                .authority("localhost")
                .sslContext(tls ->
                        tls.trustManager(new File(certificates.ca())).keyManager(certificate, key));
    }

    /** Connects grpc-java to the follower, with a token of the unprivileged user. */
    Channel openAuthenticatedChannel() throws IOException {
        Channel channel = connect(follower, "client");
        var authenticateRequest =
                AuthenticateRequest.newBuilder().setName(USER).setPassword(PASSWORD).build();
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(channel).authenticate(authenticateRequest).getToken());
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private ManagedChannel connect(Member member, String certificateName) throws IOException {
        var credentials =
                TlsChannelCredentials.newBuilder()
                        .trustManager(new File(certificates.ca()))
                        .keyManager(
                                new File(certificates.certificate(certificateName)),
                                new File(certificates.key(certificateName)))
                        .build();
        channels.add(
                NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort(), credentials)
                        .build());
        return channels.getLast();
    }

    /**
     * Ensures that the leader is an active member other than the follower, transferring leadership
     * if necessary, and returns it.
     */
    Member ensureRemoteLeader() {
        Member leader = awaitLeader();
        return leader == follower ? moveLeader() : leader;
    }

    /** Transfers leadership to a member that is neither the leader nor the follower. */
    Member moveLeader() {
        Member oldLeader = awaitLeader();
        Member newLeader =
                activeMembers.stream()
                        .filter(candidate -> candidate != oldLeader && candidate != follower)
                        .findFirst()
                        .orElseThrow();
        cluster.await(() -> {
            try {
                long id = status(newLeader).getHeader().getMemberId();
                maintenanceStub(awaitLeader())
                        .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
            } catch (StatusRuntimeException e) {
                // An election intervened; retry.
            }
            return awaitLeader() == newLeader;
        });
        return newLeader;
    }

    /** Stops waiting for a member that the test has killed or paused. */
    void exclude(Member member) {
        activeMembers.remove(member);
    }

    /** Returns the Raft term of a running member. */
    public long term(Member member) {
        return status(member).getRaftTerm();
    }

    /** Removes a stopped member from the cluster, and adds a new one with the same peer URL. */
    public void replace(Member member) {
        var stub = ClusterGrpc.newBlockingStub(rootChannels.get(cluster.anyMemberExcept(member)));
        var list = MemberListRequest.newBuilder().setLinearizable(true).build();
        var add = MemberAddRequest.newBuilder().addPeerURLs(member.peerUrl()).build();
        cluster.await(() -> {
            try {
                for (var listed : stub.memberList(list).getMembersList()) {
                    if (!listed.getPeerURLsList().contains(member.peerUrl())) continue;
                    stub.memberRemove(
                            MemberRemoveRequest.newBuilder().setID(listed.getID()).build());
                }
                return stub.memberAdd(add).hasMember();
            } catch (StatusRuntimeException e) {
                // Membership changes are rejected until the peers have been connected for a while.
                return false;
            }
        });
    }

    /** Waits until the active members agree that one of them is the leader. */
    public Member awaitLeader() {
        List<Member> found = new ArrayList<>();
        cluster.await(() -> agreedLeader().map(found::add).orElse(false));
        return found.getFirst();
    }

    private Optional<Member> agreedLeader() {
        try {
            List<StatusResponse> statuses = activeMembers.stream().map(this::status).toList();
            long leader = statuses.getFirst().getLeader();
            if (statuses.stream().anyMatch(candidate -> candidate.getLeader() != leader)) {
                return Optional.empty();
            }
            return Stream.iterate(0, i -> i < activeMembers.size(), i -> i + 1)
                    .filter(i -> statuses.get(i).getHeader().getMemberId() == leader)
                    .map(activeMembers::get)
                    .findFirst();
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    private StatusResponse status(Member member) {
        return maintenanceStub(member).status(StatusRequest.getDefaultInstance());
    }

    private MaintenanceGrpc.MaintenanceBlockingStub maintenanceStub(Member member) {
        // The member may have been restarted.
        rootChannels.get(member).resetConnectBackoff();
        return MaintenanceGrpc.newBlockingStub(rootChannels.get(member))
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    /** Closes the channels; {@link Members} stops the processes. */
    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
