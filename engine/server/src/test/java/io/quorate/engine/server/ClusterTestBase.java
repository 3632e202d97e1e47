package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Base class for tests of in-process members that communicate over real sockets. */
@Timeout(180)
public abstract class ClusterTestBase {

    static final String LEARNER_NOT_READY_ERROR =
            "etcdserver: can only promote a learner member which is in sync with leader";

    /** The errors returned when a change has already been applied. */
    private static final Set<String> ALREADY_APPLIED_ERRORS =
            Set.of(
                    "etcdserver: Peer URLs already exists",
                    "etcdserver: can only promote a learner member",
                    "etcdserver: member not found",
                    "etcdserver: user name already exists",
                    // Returned for an anonymous AuthEnable once auth is enabled.
                    "etcdserver: user name is empty");

    @TempDir public Path directory;

    public final Map<String, MemberUrl> peerUrlsByName =
            new TreeMap<>(); // includes members that have not started yet
    public String transport = ServerConfig.DEFAULT.get(TRANSPORT);

    /** Whether to use {@link TestConfigs#withShortTimeouts}. */
    public boolean shortTimeouts;

    public final List<AutoCloseable> resources =
            new ArrayList<>(); // closed after the test, in reverse order

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) closeable.close();
    }

    /**
     * Applies a change, retrying while the cluster is unavailable or a learner has not caught up.
     * An attempt that timed out may have been applied, so an "already applied" error after it
     * counts as success.
     */
    public static void retryChange(Runnable change) {
        var maybeApplied = new AtomicBoolean();
        Predicate<Status> retryable =
                status -> {
                    boolean unavailable = status.getCode() == Status.Code.UNAVAILABLE;
                    if (unavailable) maybeApplied.set(true);
                    return unavailable || LEARNER_NOT_READY_ERROR.equals(status.getDescription());
                };
        try {
            retry(change, retryable);
        } catch (StatusRuntimeException e) {
            String message = e.getStatus().getDescription();
            if (!maybeApplied.get() || !ALREADY_APPLIED_ERRORS.contains(message)) throw e;
        }
    }

    /**
     * Retries a call that fails with {@code UNAVAILABLE}, because an election can occur at any time
     * on a loaded machine.
     */
    public static <T> T retryUnavailable(Supplier<T> call) {
        var result = new AtomicReference<T>();
        retry(() -> result.set(call.get()), status -> status.getCode() == Status.Code.UNAVAILABLE);
        return result.get();
    }

    private static void retry(Runnable call, Predicate<Status> retryable) {
        var lastFailure = new AtomicReference<Status>();
        Wait.until(
                () -> {
                    try {
                        call.run();
                        return true;
                    } catch (StatusRuntimeException e) {
                        if (!retryable.test(e.getStatus())) throw e;
                        lastFailure.set(e.getStatus());
                        return false;
                    }
                },
                () -> "; the last attempt failed with " + lastFailure);
    }

    /** Waits until all members know a leader, and returns it. */
    static <T> T awaitLeader(List<T> members, Function<T, Node> nodeOf) {
        Wait.until(
                () -> members.stream().map(nodeOf).allMatch(node -> node.cluster().leader() != 0));
        long leader = nodeOf.apply(members.getFirst()).cluster().leader();
        return members.stream()
                .filter(member -> nodeOf.apply(member).cluster().memberId() == leader)
                .findFirst()
                .orElseThrow();
    }

    void addLearner(LiveMember server, String url) {
        server.cluster.memberAdd(
                MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(true).build());
    }

    /** Asserts that a call is rejected, retrying while the cluster is unavailable. */
    static void assertRejected(String expectedMessage, Status.Code expectedCode, Runnable call) {
        Status status =
                retryUnavailable(() -> {
                    var failure = assertThrows(StatusRuntimeException.class, call::run);
                    Status actual = failure.getStatus();
                    if (!expectedMessage.equals(actual.getDescription())) throw failure;
                    return actual;
                });
        assertEquals(expectedCode, status.getCode());
    }

    public void addMember(LiveMember server, String url) {
        server.cluster.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build());
    }

    public void removeMember(LiveMember server, long id) {
        server.cluster.memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
    }

    /** Starts the named members as a new cluster and waits until all of them are ready. */
    public List<LiveMember> bootstrap(String... names) throws Exception {
        for (String name : names) if (!peerUrlsByName.containsKey(name)) reservePeerUrl(name);
        List<LiveMember> servers = new ArrayList<>();
        for (String name : names) servers.add(start(config(name, name, false)));
        for (LiveMember server : servers) server.awaitReady();
        // A ready member has published its name, but the others may not have applied that yet.
        Wait.until(() ->
                servers.stream()
                        .flatMap(server -> server.node().state().membership().members().stream())
                        .noneMatch(member -> member.name().isEmpty()));
        return servers;
    }

    public LiveMember start(ServerConfig config) {
        LiveMember server = LiveMember.start(config);
        resources.add(server);
        // Runs first. A transfer to a member that has already stopped would have to time out.
        resources.add(server.node()::skipLeadershipTransfer);
        return server;
    }

    public MemberUrl reservePeerUrl(String name) throws IOException {
        MemberUrl url = MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
        peerUrlsByName.put(name, url);
        return url;
    }

    public ServerConfig config(String name, String dataDirName, boolean joinExisting) {
        ServerConfig config =
                TestConfigs.member(name, directory.resolve(dataDirName), peerUrlsByName)
                        .with(INITIAL_CLUSTER_STATE, joinExisting ? "existing" : "new")
                        .with(HEARTBEAT_INTERVAL, 50)
                        .with(FEATURE_GATES, "LeaseCheckpoint=true")
                        .with(TRANSPORT, transport);
        return shortTimeouts ? TestConfigs.withShortTimeouts(config) : config;
    }

    List<Member> members(LiveMember server) {
        MemberListRequest request = MemberListRequest.newBuilder().setLinearizable(true).build();
        return retryUnavailable(() -> server.cluster.memberList(request)).getMembersList();
    }

    Member memberWithPeerUrl(String url, LiveMember server) {
        return members(server).stream()
                .filter(member -> member.getPeerURLsList().contains(url))
                .findFirst()
                .orElseThrow();
    }

    public void put(LiveMember server, String key, String value) {
        retryUnavailable(() -> server.put(key, value));
    }

    public String get(LiveMember server, String key) {
        return retryUnavailable(() -> server.get(key));
    }
}
