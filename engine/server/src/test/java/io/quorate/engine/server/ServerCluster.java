package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.node.Upkeep;
import io.quorate.engine.server.ServerConfig.Addresses;
import io.quorate.engine.server.ServerConfig.Bootstrap;
import io.quorate.engine.server.ServerConfig.Cluster;
import io.quorate.engine.server.ServerConfig.Limits;
import io.quorate.engine.server.ServerConfig.Raft;
import io.quorate.engine.server.ServerConfig.Storage;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Whole members in this process that find each other over real sockets: what their tests share. */
@Timeout(180)
abstract class ServerCluster {
    private static final Raft QUICK =
            new Raft(10_000, 5_000, Duration.ofMillis(50), Duration.ofSeconds(1), true, true);

    static final String BEHIND =
            "etcdserver: can only promote a learner member which is in sync with leader";

    /** What a change is refused with that was done before. */
    private static final Set<String> DONE =
            Set.of(
                    "etcdserver: Peer URLs already exists",
                    "etcdserver: can only promote a learner member",
                    "etcdserver: member not found",
                    "etcdserver: user name already exists",
                    // Nobody may enable auth once it is enabled.
                    "etcdserver: user name is empty");

    @TempDir Path directory;

    final Map<String, MemberUrl> peers = new TreeMap<>(); // by name, with those yet to start
    String transport = Cluster.DEFAULT_TRANSPORT;
    final List<AutoCloseable> open = new ArrayList<>(); // closed after the test, newest first

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : open.reversed()) closeable.close();
    }

    /**
     * Makes a change, again as long as the cluster is not ready for it or gives no answer. What got
     * no answer may have been done, and then the next attempt is refused.
     */
    static void once(Call change) {
        boolean perhapsDone = false;
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (true) {
            try {
                change.make();
                return;
            } catch (StatusRuntimeException e) {
                String text = e.getStatus().getDescription();
                if (perhapsDone && DONE.contains(text)) return;
                boolean unavailable = e.getStatus().getCode() == Status.Code.UNAVAILABLE;
                boolean passes = unavailable || BEHIND.equals(text);
                if (!passes || System.nanoTime() - deadline > 0) throw e;
                perhapsDone |= unavailable;
            }
        }
    }

    /** Waits until all know a leader. */
    static EtcdServer leaderOf(List<EtcdServer> servers) throws Exception {
        await(() -> servers.stream().allMatch(server -> server.node().leader() != 0));
        long leader = servers.getFirst().node().leader();
        return servers.stream()
                .filter(s -> s.node().memberId() == leader)
                .findFirst()
                .orElseThrow();
    }

    void learner(EtcdServer at, String url) {
        cluster(at)
                .memberAdd(
                        MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(true).build());
    }

    static void await(Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!condition.call()) {
            assertTrue(System.nanoTime() - end < 0, "it never came to be");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    interface Call {
        void make();
    }

    static void refused(String text, Status.Code code, Call call) {
        Status status = assertThrows(StatusRuntimeException.class, call::make).getStatus();
        assertEquals(text, status.getDescription());
        assertEquals(code, status.getCode());
    }

    void add(EtcdServer at, String url) {
        cluster(at).memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build());
    }

    List<EtcdServer> found(String... names) throws Exception {
        for (String name : names) if (!peers.containsKey(name)) reserve(name);
        List<EtcdServer> servers = new ArrayList<>();
        for (String name : names) servers.add(start(config(name, name, false, Cluster.DEFAULT)));
        for (EtcdServer server : servers) server.ready().get(60, TimeUnit.SECONDS);
        // A member that is ready has told its name, which the others may not have applied yet.
        await(() ->
                servers.stream()
                        .flatMap(server -> server.node().state().members().stream())
                        .noneMatch(member -> member.name().isEmpty()));
        return servers;
    }

    EtcdServer start(ServerConfig config) {
        EtcdServer server = EtcdServer.start(config);
        open.add(server);
        return server;
    }

    MemberUrl reserve(String name) throws IOException {
        MemberUrl url = MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
        peers.put(name, url);
        return url;
    }

    ServerConfig config(String name, String folder, boolean existing, Cluster cluster) {
        List<String> pairs = new ArrayList<>();
        peers.forEach((member, url) -> pairs.add(member + "=" + url));
        List<MemberUrl> own = List.of(peers.get(name));
        List<MemberUrl> clients = MemberUrl.parseList("http://127.0.0.1:0");
        return new ServerConfig(
                name,
                directory.resolve(folder),
                Optional.empty(),
                new Addresses(own, clients, List.of(), own, clients),
                new Bootstrap(String.join(",", pairs), existing, "t"),
                QUICK,
                Limits.DEFAULT,
                Upkeep.DEFAULT,
                Storage.of("file"),
                over(transport, cluster));
    }

    private static Cluster over(String transport, Cluster cluster) {
        return new Cluster(
                transport,
                cluster.settings(),
                cluster.strictReconfigCheck(),
                cluster.maxLearners(),
                cluster.forceNewCluster(),
                cluster.electionTickAdvance());
    }

    ManagedChannel channel(EtcdServer server) {
        MemberUrl url = server.clientUrls().getFirst();
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(url.host(), url.port()).usePlaintext().build();
        open.add(channel::shutdownNow);
        return channel;
    }

    ClusterGrpc.ClusterBlockingStub cluster(EtcdServer server) {
        return ClusterGrpc.newBlockingStub(channel(server)).withDeadlineAfter(60, TimeUnit.SECONDS);
    }

    List<Member> members(EtcdServer server) {
        MemberListRequest list = MemberListRequest.newBuilder().setLinearizable(true).build();
        return led(() -> cluster(server).memberList(list)).getMembersList();
    }

    Member memberAt(String url, EtcdServer asked) {
        return members(asked).stream()
                .filter(member -> member.getPeerURLsList().contains(url))
                .findFirst()
                .orElseThrow();
    }

    void put(EtcdServer server, String key, String value) {
        put(
                server,
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
    }

    void put(EtcdServer server, PutRequest put) {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel(server));
        led(() -> kv.withDeadlineAfter(60, TimeUnit.SECONDS).put(put));
    }

    String get(EtcdServer server, String key) {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel(server));
        RangeRequest get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return led(() -> kv.withDeadlineAfter(60, TimeUnit.SECONDS).range(get))
                .getKvs(0)
                .getValue()
                .toStringUtf8();
    }

    /** Asks again what met an election, as any call may on a machine short of processors. */
    static <T> T led(Supplier<T> call) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (true) {
            try {
                return call.get();
            } catch (StatusRuntimeException e) {
                boolean passes = e.getStatus().getCode() == Status.Code.UNAVAILABLE;
                if (!passes || System.nanoTime() - end > 0) throw e;
            }
        }
    }

    static String page(MemberUrl url, String path) throws IOException {
        try (InputStream in = URI.create(url.text() + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
