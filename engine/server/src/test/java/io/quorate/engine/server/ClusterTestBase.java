package io.quorate.engine.server;

import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.node.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.node.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.node.settings.PluginSettings.TRANSPORT;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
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
    public static void retryChange(Action change) {
        boolean maybeApplied = false;
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (true) {
            try {
                change.run();
                return;
            } catch (StatusRuntimeException e) {
                String errorMessage = e.getStatus().getDescription();
                if (maybeApplied && ALREADY_APPLIED_ERRORS.contains(errorMessage)) return;
                boolean unavailable = e.getStatus().getCode() == Status.Code.UNAVAILABLE;
                boolean retryable = unavailable || LEARNER_NOT_READY_ERROR.equals(errorMessage);
                if (!retryable || System.nanoTime() - deadline > 0) throw e;
                maybeApplied |= unavailable;
            }
        }
    }

    /** Waits until all members know a leader, and returns it. */
    static EtcdServer awaitLeader(List<EtcdServer> servers) throws Exception {
        Wait.until(
                () -> servers.stream().allMatch(server -> server.node().cluster().leader() != 0));
        long leader = servers.getFirst().node().cluster().leader();
        return servers.stream()
                .filter(s -> s.node().cluster().memberId() == leader)
                .findFirst()
                .orElseThrow();
    }

    void addLearner(EtcdServer server, String url) {
        clusterStub(server)
                .memberAdd(
                        MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(true).build());
    }

    public interface Action {
        void run();
    }

    /** Asserts that a call is rejected, retrying while the cluster is unavailable. */
    static void assertRejected(String expectedMessage, Status.Code expectedCode, Action call) {
        Status status =
                retryUnavailable(() -> {
                    var failure = assertThrows(StatusRuntimeException.class, call::run);
                    Status actual = failure.getStatus();
                    if (!expectedMessage.equals(actual.getDescription())) throw failure;
                    return actual;
                });
        assertEquals(expectedCode, status.getCode());
    }

    public void addMember(EtcdServer server, String url) {
        clusterStub(server).memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build());
    }

    public void removeMember(EtcdServer server, long id) {
        clusterStub(server).memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
    }

    /** Starts the named members as a new cluster and waits until all of them are ready. */
    public List<EtcdServer> bootstrap(String... names) throws Exception {
        for (String name : names) if (!peerUrlsByName.containsKey(name)) reservePeerUrl(name);
        List<EtcdServer> servers = new ArrayList<>();
        for (String name : names) servers.add(start(config(name, name, false)));
        for (EtcdServer server : servers) server.ready().get(60, TimeUnit.SECONDS);
        // A ready member has published its name, but the others may not have applied that yet.
        Wait.until(() ->
                servers.stream()
                        .flatMap(server -> server.node().state().membership().members().stream())
                        .noneMatch(member -> member.name().isEmpty()));
        return servers;
    }

    public EtcdServer start(ServerConfig config) {
        EtcdServer server = EtcdServer.start(config);
        resources.add(server);
        return server;
    }

    public MemberUrl reservePeerUrl(String name) throws IOException {
        MemberUrl url = MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
        peerUrlsByName.put(name, url);
        return url;
    }

    public ServerConfig config(String name, String dataDirName, boolean joinExisting) {
        return TestConfigs.member(name, directory.resolve(dataDirName), peerUrlsByName)
                .with(INITIAL_CLUSTER_STATE, joinExisting ? "existing" : "new")
                .with(HEARTBEAT_INTERVAL, 50)
                .with(FEATURE_GATES, "LeaseCheckpoint=true")
                .with(TRANSPORT, transport);
    }

    public ManagedChannel channel(EtcdServer server) {
        MemberUrl url = server.clientUrls().getFirst();
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(url.host(), url.port()).usePlaintext().build();
        resources.add(channel::shutdownNow);
        return channel;
    }

    ClusterGrpc.ClusterBlockingStub clusterStub(EtcdServer server) {
        return ClusterGrpc.newBlockingStub(channel(server)).withDeadlineAfter(60, TimeUnit.SECONDS);
    }

    List<Member> members(EtcdServer server) {
        MemberListRequest request = MemberListRequest.newBuilder().setLinearizable(true).build();
        return retryUnavailable(() -> clusterStub(server).memberList(request)).getMembersList();
    }

    Member memberWithPeerUrl(String url, EtcdServer server) {
        return members(server).stream()
                .filter(member -> member.getPeerURLsList().contains(url))
                .findFirst()
                .orElseThrow();
    }

    public void put(EtcdServer server, String key, String value) {
        put(
                server,
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
    }

    void put(EtcdServer server, PutRequest put) {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel(server));
        retryUnavailable(() -> kv.withDeadlineAfter(60, TimeUnit.SECONDS).put(put));
    }

    public String get(EtcdServer server, String key) {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel(server));
        RangeRequest request =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return retryUnavailable(() -> kv.withDeadlineAfter(60, TimeUnit.SECONDS).range(request))
                .getKvs(0)
                .getValue()
                .toStringUtf8();
    }

    /**
     * Retries a call that fails with {@code UNAVAILABLE}, because an election can occur at any time
     * on a loaded machine.
     */
    public static <T> T retryUnavailable(Supplier<T> call) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (true) {
            try {
                return call.get();
            } catch (StatusRuntimeException e) {
                boolean retryable = e.getStatus().getCode() == Status.Code.UNAVAILABLE;
                if (!retryable || System.nanoTime() - deadline > 0) throw e;
            }
        }
    }

    static String httpGet(MemberUrl url, String path) throws IOException {
        try (InputStream in = URI.create(url.text() + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
