package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleListRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * The three-member cluster of {@link ApiFuzzIT}: kills and restarts its members, reverts valid
 * requests that would block the rest of the run, and checks the invariants. Only {@link #call} and
 * {@link #token} are thread-safe.
 */
final class FuzzCluster implements AutoCloseable {
    static final String ROOT_PASSWORD = "root-password";

    private static final Duration ADMIN_TIMEOUT = Duration.ofSeconds(10);
    private static final Metadata.Key<String> TOKEN_HEADER =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** Log messages that show an unhandled exception in a member that keeps running. */
    private static final List<String> UNHANDLED_EXCEPTION_MESSAGES =
            List.of(
                    "failed with an unexpected exception",
                    "Exception in thread",
                    "StackOverflowError");

    /** A change of the peer URLs of a member. */
    record PeerUrlUpdate(long id, List<String> peerUrls) {}

    private final Members memberFactory;
    private final List<Member> allMembers;
    private final List<Member> running = new ArrayList<>();
    private final Map<Member, EtcdClient> clients = new ConcurrentHashMap<>();
    private final Map<Long, Member> membersById = new TreeMap<>();
    private List<io.quorate.api.proto.Member> unstartedMembers = List.of();
    private volatile String token = "";
    private int nextMemberIndex;

    /**
     * Starts the members. After a kill, the first member replays a long log; the other two keep a
     * short log and often need a snapshot.
     */
    FuzzCluster(Members memberFactory) {
        this.memberFactory = memberFactory;
        String[] shortLogFlags = {"--snapshot-count=2", "--snapshot-catchup-entries=5"};
        Cluster cluster =
                new Cluster(memberFactory, Binaries.quorate())
                        .withMember("a", "--storage-log=file", "--storage-state=file")
                        .withMember("b", "--storage-log=xodus", "--storage-state=xodus")
                        .withMember("c", "--storage-log=xodus", "--storage-state=file")
                        .configureInitialCluster();
        allMembers =
                List.of(
                        cluster.member("a"),
                        cluster.member("b").addFlags(shortLogFlags),
                        cluster.member("c").addFlags(shortLogFlags));
        for (Member member : allMembers) {
            member.addFlags("--bcrypt-cost=4", "--strict-reconfig-check=false", "--max-learners=3");
        }
        restartKilledMembers();
        for (Member member : allMembers) {
            membersById.put(retry(member, this::status).getHeader().getMemberId(), member);
        }
        retry(target -> {
            var users =
                    adminCall(
                            target,
                            AuthGrpc.getUserListMethod(),
                            AuthUserListRequest.getDefaultInstance());
            var root = AuthUserAddRequest.newBuilder().setName("root").setPassword(ROOT_PASSWORD);
            return users.getUsersCount() > 0
                    ? users
                    : adminCall(target, AuthGrpc.getUserAddMethod(), root.build());
        });
        reset();
    }

    List<Member> running() {
        return List.copyOf(running);
    }

    /** Returns the last token of the user root; empty before auth was first enabled. */
    String token() {
        return token;
    }

    /** Sends a request as root and returns its one response. */
    <ReqT, RespT> RespT call(
            Member target, MethodDescriptor<ReqT, RespT> method, ReqT request, Duration timeout) {
        Metadata headers = new Metadata();
        if (!token.isEmpty()) headers.put(TOKEN_HEADER, token);
        Channel channel =
                ClientInterceptors.intercept(
                        clients.get(target).channel,
                        MetadataUtils.newAttachHeadersInterceptor(headers));
        return ClientCalls.blockingUnaryCall(
                channel, method, CallOptions.DEFAULT.withDeadlineAfter(timeout), request);
    }

    private <ReqT, RespT> RespT adminCall(
            Member target, MethodDescriptor<ReqT, RespT> method, ReqT request) {
        return call(target, method, request, ADMIN_TIMEOUT);
    }

    /** Gets a new token if the error shows that the last one is missing or invalid. */
    void reauthenticateIfNeeded(Member target, String error) {
        if (!error.contains("invalid auth token") && !error.contains("user name is empty")) return;
        var root = AuthenticateRequest.newBuilder().setName("root").setPassword(ROOT_PASSWORD);
        try {
            token = "";
            token = adminCall(target, AuthGrpc.getAuthenticateMethod(), root.build()).getToken();
        } catch (StatusRuntimeException e) {
            // Auth is disabled or there is no leader; the next rejected request tries again.
        }
    }

    private <T> T retry(Function<Member, T> action) {
        return retry(running.get(nextMemberIndex++ % running.size()), action);
    }

    /** Repeats an action until it returns a result instead of null or an error. */
    private <T> T retry(Member target, Function<Member, T> action) {
        var result = new AtomicReference<T>();
        var error = new AtomicReference<>("");
        Wait.until(
                () -> {
                    assertMembersAlive();
                    try {
                        result.set(action.apply(target));
                    } catch (StatusRuntimeException e) {
                        error.set(e.getMessage());
                        reauthenticateIfNeeded(target, e.getMessage());
                    }
                    return result.get() != null;
                },
                () -> "; last error at " + target.name() + ": " + error.get());
        return result.get();
    }

    private StatusResponse status(Member target) {
        return adminCall(
                target, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    long revision() {
        return retry(this::status).getHeader().getRevision();
    }

    // ---- membership

    long runningMemberId(FuzzValues values) {
        return values.oneOf(List.copyOf(membersById.keySet()));
    }

    /** Returns the ID of a member that the fuzzer added, or an unknown ID if there is none. */
    long unstartedMemberId(FuzzValues values) {
        return unstartedMembers.isEmpty() ? 7 : values.oneOf(unstartedMembers).getID();
    }

    /** Returns an update after which every running member still has its real URL. */
    PeerUrlUpdate memberUpdate(FuzzValues values) {
        List<String> urls = values.peerUrls();
        if (values.withPercentChance(70)) {
            return new PeerUrlUpdate(values.number(unstartedMemberId(values)), urls);
        }
        long id = runningMemberId(values);
        // Peers try the URLs in turn, so hundreds of unreachable URLs would isolate the member.
        List<String> peerUrlsToKeep = new ArrayList<>(urls.subList(0, Math.min(urls.size(), 2)));
        peerUrlsToKeep.add(membersById.get(id).peerUrl());
        return new PeerUrlUpdate(id, peerUrlsToKeep);
    }

    /**
     * Removes added members until at most {@code maxVoters} unstarted voters and two unstarted
     * learners remain.
     */
    void limitUnstartedMembers(int maxVoters) {
        retry(target -> {
            unstartedMembers =
                    listMembers(target).stream()
                            .filter(member -> !membersById.containsKey(member.getID()))
                            .toList();
            for (boolean learner : List.of(false, true)) {
                var sameKind =
                        unstartedMembers.stream().filter(m -> m.getIsLearner() == learner).toList();
                if (sameKind.size() <= (learner ? 2 : maxVoters)) continue;
                var remove = MemberRemoveRequest.newBuilder().setID(sameKind.getFirst().getID());
                adminCall(target, ClusterGrpc.getMemberRemoveMethod(), remove.build());
                return null;
            }
            return unstartedMembers;
        });
    }

    private List<io.quorate.api.proto.Member> listMembers(Member target) {
        var list = MemberListRequest.newBuilder().setLinearizable(true).build();
        return adminCall(target, ClusterGrpc.getMemberListMethod(), list).getMembersList();
    }

    // ---- recovery from valid requests

    /** Disarms all alarms, because an active alarm would cause later writes to be rejected. */
    void disarmAlarms() {
        retry(target -> {
            var alarms =
                    adminCall(
                            target,
                            MaintenanceGrpc.getAlarmMethod(),
                            AlarmRequest.getDefaultInstance());
            for (AlarmMember alarm : alarms.getAlarmsList()) {
                var disarm =
                        AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                .setMemberID(alarm.getMemberID())
                                .setAlarmValue(alarm.getAlarmValue());
                adminCall(target, MaintenanceGrpc.getAlarmMethod(), disarm.build());
            }
            return alarms;
        });
    }

    /**
     * Disables auth, disarms all alarms, removes the unstarted voters, and restores the peer URLs
     * and the role of the user root.
     */
    void reset() {
        retry(target ->
                adminCall(
                        target,
                        AuthGrpc.getAuthDisableMethod(),
                        AuthDisableRequest.getDefaultInstance()));
        // Under NOSPACE, a grant is rejected if the fuzzer has stored large users or roles.
        disarmAlarms();
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build();
        retry(target -> adminCall(target, AuthGrpc.getUserGrantRoleMethod(), grant));
        limitUnstartedMembers(0);
        membersById.forEach((id, member) -> {
            var update = MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(member.peerUrl());
            retry(target -> adminCall(target, ClusterGrpc.getMemberUpdateMethod(), update.build()));
        });
    }

    // ---- faults

    /** Sends SIGKILL to a member. */
    void kill(Member member) {
        assertMembersAlive();
        running.remove(member);
        member.kill();
    }

    /** Starts the members that are down. Invariant: each of them becomes ready. */
    void restartKilledMembers() {
        List<Member> stoppedMembers =
                allMembers.stream().filter(member -> !running.contains(member)).toList();
        Member.startAll(stoppedMembers);
        stoppedMembers.forEach(this::connect);
        running.clear();
        running.addAll(allMembers);
    }

    /**
     * Replaces the member's channel, so that requests do not wait for the old channel's reconnect
     * backoff.
     */
    private void connect(Member member) {
        EtcdClient oldClient = clients.put(member, new EtcdClient(member));
        if (oldClient != null) oldClient.close();
    }

    // ---- invariants

    /** Invariant: no member exits unless it is killed. */
    void assertMembersAlive() {
        for (Member member : running) {
            assertTrue(member.isAlive(), () -> member.name() + " exited" + member.diagnostics());
        }
    }

    /** Invariant: all members have the same keys, v2 nodes, leases, members, users and roles. */
    void assertEqualHashes() {
        List<List<Long>> hashes = new ArrayList<>();
        Wait.until(
                () -> {
                    hashes.clear();
                    for (Member member : allMembers) hashes.add(retry(member, this::hashes));
                    return new HashSet<>(hashes).size() == 1;
                },
                () -> ": revision, store hash and key hash differ between members: " + hashes);
    }

    private List<Long> hashes(Member target) {
        var storeHash =
                adminCall(
                        target, MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance());
        return List.of(
                storeHash.getHeader().getRevision(),
                (long) storeHash.getHash(),
                keyHash(target, 0));
    }

    private long keyHash(Member target, long revision) {
        var request = HashKVRequest.newBuilder().setRevision(revision).build();
        return adminCall(target, MaintenanceGrpc.getHashKVMethod(), request).getHash();
    }

    /** Invariant: a snapshot of the member restores to the same keys, users and roles. */
    void assertSnapshotRestores(Member source, String storage) {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("snapshot")).build();
        long revision =
                retry(source, target -> adminCall(target, KVGrpc.getPutMethod(), put))
                        .getHeader()
                        .getRevision();
        Member restoredMember = memberFactory.create("restored", Binaries.quorate());
        Path file = restoredMember.directory().resolve("snapshot.db");
        runCommand(
                Binaries.etcdctl37(),
                "--endpoints=" + source.endpoint(),
                "--dial-timeout=30s",
                "snapshot",
                "save",
                file.toString());
        runCommand(
                Binaries.quorateEtcdutl(),
                "snapshot",
                "restore",
                file.toString(),
                "--bump-revision=0",
                "--name=m1",
                "--data-dir=" + restoredMember.dataDir(),
                "--initial-cluster=m1=" + restoredMember.peerUrl(),
                "--initial-advertise-peer-urls=" + restoredMember.peerUrl(),
                "--storage-log=" + storage,
                "--storage-state=" + storage);
        restoredMember.addFlags("--storage-log=" + storage, "--storage-state=" + storage).start();
        connect(restoredMember);
        Function<Member, List<?>> readContents =
                target ->
                        List.of(
                                keyHash(target, revision),
                                adminCall(
                                                target,
                                                AuthGrpc.getUserListMethod(),
                                                AuthUserListRequest.getDefaultInstance())
                                        .getUsersList(),
                                adminCall(
                                                target,
                                                AuthGrpc.getRoleListMethod(),
                                                AuthRoleListRequest.getDefaultInstance())
                                        .getRolesList());
        assertEquals(retry(source, readContents), retry(restoredMember, readContents));
        clients.remove(restoredMember).close();
        restoredMember.kill();
    }

    private static void runCommand(Path program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(program.toString());
        Exec.Result result =
                Exec.run(command, Map.of("JAVA_HOME", System.getProperty("java.home")), "");
        assertEquals(0, result.exitCode(), () -> command + ": " + result.stderr());
    }

    /** Invariant: no request ends in an unhandled exception. */
    void assertNoUnhandledExceptions() {
        for (Member member : allMembers) {
            List<String> exceptionLines =
                    member.log()
                            .lines()
                            .filter(line ->
                                    UNHANDLED_EXCEPTION_MESSAGES.stream().anyMatch(line::contains))
                            .limit(5)
                            .toList();
            assertEquals(List.of(), exceptionLines, member.name());
        }
    }

    @Override
    public void close() {
        clients.values().forEach(EtcdClient::close);
    }
}
