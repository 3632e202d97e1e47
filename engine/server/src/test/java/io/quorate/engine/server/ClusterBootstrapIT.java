package io.quorate.engine.server;

import static io.quorate.engine.server.LiveMember.httpGet;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.google.protobuf.ByteString;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.node.maintenance.CorruptCheck;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.Stores;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Tests bootstrapping and joining a cluster, and the errors when that fails. */
@Tag("ci")
final class ClusterBootstrapIT extends ClusterTestBase {
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http2"})
    @Tag("CS-01")
    @Tag("CL-09")
    @Tag("PE-01")
    @Tag("PE-07")
    @Tag("PE-10")
    @Tag("PE-16")
    @Tag("FL-33")
    void threeMembersBootstrapAndAllServe(String transportPlugin) throws Exception {
        transport = transportPlugin;
        List<LiveMember> servers = bootstrap("a", "b", "c");
        put(servers.get(0), "key", "value");
        for (LiveMember server : servers) {
            assertEquals("value", get(server, "key"));
            assertEquals(3, members(server).size());
            members(server).forEach(member -> assertEquals(1, member.getClientURLsCount()));
        }
        String body = httpGet(peerUrlsByName.get("a"), "/members");
        assertTrue(body.startsWith("[{\"id\":"), body);
        assertTrue(
                httpGet(peerUrlsByName.get("b"), "/version").contains("\"etcdcluster\":\"3.7.0\""));
        assertTrue(httpGet(peerUrlsByName.get("b"), "/raft/probing").startsWith("{\"OK\":true,"));
        assertNoClientEndpoints(peerUrlsByName.get("c"));
    }

    /** Checks that a peer URL serves no client endpoints over HTTP or gRPC. */
    private void assertNoClientEndpoints(MemberUrl peer) {
        for (String path : List.of("/health", "/metrics", "/v3/kv/range", "/v2/keys")) {
            assertThrows(IOException.class, () -> httpGet(peer, path), path);
        }
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(peer.host(), peer.port()).usePlaintext().build();
        resources.add(channel::shutdownNow);
        assertThrows(
                StatusRuntimeException.class,
                () ->
                        KVGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(20, TimeUnit.SECONDS)
                                .range(
                                        RangeRequest.newBuilder()
                                                .setKey(ByteString.copyFromUtf8("key"))
                                                .setSerializable(true)
                                                .build()));
    }

    @Test
    @Tag("EX-06")
    @Tag("EX-13")
    void memberThatLostItsDataCannotBootstrapAgain() throws Exception {
        List<LiveMember> servers = bootstrap("a", "b", "c");
        servers.get(2).close();
        String message = startError(config("c", "new-data-dir", false));
        assertTrue(message.contains(" has already been bootstrapped; "), message);
        assertEquals(message, startError(config("c", "new-data-dir", true)));

        put(servers.get(0), "key", "value");
        String removedId = argumentOf("etcdctl member remove (\\w+)", message);
        retryChange(() -> removeMember(servers.get(0), Long.parseUnsignedLong(removedId, 16)));
        assertEquals("value", get(addAsAdvised(servers.subList(0, 2), message), "key"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "rafthttp"})
    void clusterOfTwoEmptyMembersYieldsToTheMemberWithData(String transportName) throws Exception {
        shortTimeouts = true; // two of three members wait for a full election timeout
        transport = transportName;
        List<LiveMember> servers = bootstrap("a", "b", "c");
        put(servers.get(2), "key", "acknowledged");
        servers.forEach(server -> server.node().skipLeadershipTransfer());
        servers.forEach(LiveMember::close);
        List<LiveMember> emptyServers =
                List.of(start(config("a", "empty-a", false)), start(config("b", "empty-b", false)));
        for (LiveMember server : emptyServers) server.awaitReady();
        put(emptyServers.get(0), "key", "other");
        assertEquals("other", get(emptyServers.get(1), "key"));

        // The initial corruption check must not take the other cluster's hashes for the right ones.
        var check = new CorruptCheck(true, Duration.ZERO, Duration.ZERO);
        LiveMember intact = start(CorruptMemberIT.withCorruptCheck(config("c", "c", false), check));
        String message = "";
        for (LiveMember server : emptyServers) {
            message =
                    assertThrows(ExecutionException.class, () -> server.terminated().get())
                            .getMessage();
            assertTrue(message.contains("has run with another data directory"), message);
        }
        assertFalse(intact.terminated().isDone());
        emptyServers.forEach(LiveMember::close);
        intact.close();

        assertTrue(message.contains("--force-new-cluster"), message);

        LiveMember survivor =
                start(config("c", "c", false).with(FORCE_NEW_CLUSTER, true)).awaitReady();
        peerUrlsByName.remove("a");
        assertEquals("acknowledged", get(addAsAdvised(List.of(survivor), message), "key"));
    }

    /** As with kubeadm, the first member's flags name no peer that it could ask. */
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "rafthttp"})
    void emptyFounderStopsAlsoIfItsClusterHasReplacedIt(String transportName) throws Exception {
        transport = transportName;
        LiveMember founder = bootstrap("a").getFirst();
        ServerConfig emptyFounder = config("a", "empty-a", false);
        String joinerUrl = reservePeerUrl("b").toString();
        retryChange(() -> addMember(founder, joinerUrl));
        LiveMember joiner = start(config("b", "b", true)).awaitReady();
        retryChange(() -> removeMember(joiner, founder.id()));
        founder.terminated().get();
        retryChange(() -> addMember(joiner, peerUrlsByName.get("a").toString()));

        start(emptyFounder).terminated().get();
        assertFalse(joiner.terminated().isDone());
    }

    /** Adds and starts a member with the name and the URL that an error message gives. */
    private LiveMember addAsAdvised(List<LiveMember> servers, String message) throws Exception {
        retryChange(
                () -> addMember(servers.getFirst(), argumentOf("--peer-urls=([^\"]+)", message)));
        // A linearizable read, so that whichever peer the new member asks knows of it.
        servers.stream().skip(1).forEach(this::members);
        String name = argumentOf("etcdctl member add (\\w+)", message);
        LiveMember replacement = start(config(name, "replacement", true)).awaitReady();
        return replacement;
    }

    private static String argumentOf(String regex, String message) {
        return Pattern.compile(regex).matcher(message).results().findFirst().orElseThrow().group(1);
    }

    /** Returns the error message of a member that fails to start. */
    private static String startError(ServerConfig config) {
        return assertThrows(ConfigException.class, () -> LiveMember.start(config)).getMessage();
    }

    /** A member that was killed after writing only its identity to the log bootstraps again. */
    @Test
    @Tag("RC-09")
    void interruptedFirstStartIsRepeated() throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        Map<String, List<String>> urls = new TreeMap<>();
        peerUrlsByName.forEach((name, url) -> urls.put(name, List.of(url.text())));
        long clusterId =
                MemberIds.clusterId(
                        MemberIds.initialMembers(urls, "t").stream()
                                .map(io.quorate.engine.state.model.Member::id)
                                .toList());
        for (String name : List.of("a", "b", "c")) {
            writeIdentityOnly(config(name, name, false), clusterId, urls.get(name));
        }
        List<LiveMember> servers = bootstrap("a", "b", "c");
        put(servers.get(0), "key", "value");

        MemberUrl url = reservePeerUrl("d");
        retryChange(() -> addMember(servers.get(0), url.text()));
        long id = memberWithPeerUrl(url.text(), servers.get(0)).getID();
        writeIdentityOnly(config("d", "d", true), new LogIdentity(clusterId, id));
        LiveMember joinedMember = start(config("d", "d", true)).awaitReady();
        assertEquals(id, joinedMember.id());
        assertEquals("value", get(joinedMember, "key"));
    }

    @Test
    void interruptedJoinResumesAfterTheMembershipHasChanged() throws Exception {
        LiveMember first = bootstrap("a").getFirst();
        MemberUrl url = reservePeerUrl("b");
        retryChange(() -> addLearner(first, url.text()));
        long id = memberWithPeerUrl(url.text(), first).getID();
        // The command line of the first start names a member that has since been removed.
        reservePeerUrl("removed");
        ServerConfig joinerConfig = config("b", "b", true);
        writeIdentityOnly(joinerConfig, new LogIdentity(first.node().cluster().clusterId(), id));
        start(joinerConfig).awaitReady();
    }

    @Test
    void interruptedJoinResumesWhileThePeersAreDown() throws Exception {
        LiveMember first = bootstrap("a").getFirst();
        MemberUrl url = reservePeerUrl("b");
        retryChange(() -> addLearner(first, url.text()));
        var identity =
                new LogIdentity(
                        first.node().cluster().clusterId(),
                        memberWithPeerUrl(url.text(), first).getID());
        first.close();
        ServerConfig joinerConfig = config("b", "b", true);
        writeIdentityOnly(joinerConfig, identity);
        LiveMember joinedMember = start(joinerConfig);
        start(config("a", "a", false));
        joinedMember.awaitReady();
    }

    @Test
    @Tag("RC-08")
    void memberCatchesUpAfterLeaderPeerUrlChanged() throws Exception {
        LiveMember first = bootstrap("a").getFirst();
        MemberUrl url = reservePeerUrl("b");
        retryChange(() -> addLearner(first, url.text()));
        ServerConfig learnerConfig = config("b", "b", true);
        try (LiveMember joinedMember = start(learnerConfig)) {
            joinedMember.awaitReady();
        }
        var update =
                MemberUpdateRequest.newBuilder()
                        .setID(first.id())
                        .addPeerURLs(reservePeerUrl("a").text())
                        .build();
        retryChange(() -> first.cluster.memberUpdate(update));
        first.close();
        start(config("a", "a", false)).awaitReady();
        start(learnerConfig).awaitReady();
    }

    /**
     * Initializes the member's log with its identity and nothing else, as an interrupted first
     * start would.
     */
    private static void writeIdentityOnly(ServerConfig config, long clusterId, List<String> urls) {
        writeIdentityOnly(config, new LogIdentity(clusterId, MemberIds.memberId(urls, "t")));
    }

    private static void writeIdentityOnly(ServerConfig config, LogIdentity identity) {
        PluginRegistry plugins = PluginRegistry.load(config.storage().plugins());
        Stores stores =
                Stores.open(
                        config.storage(),
                        DataDirectory.inspect(config),
                        plugins,
                        MemoryBudget.ofMaxHeap().storageBytes(),
                        (timing, nanos) -> {},
                        failure -> {});
        stores.log().initialize(identity);
        stores.closeAll();
    }

    /**
     * A member of another cluster uses the same peer URL. Both sides log the mismatch and keep
     * running.
     */
    @Test
    @Tag("EX-08")
    void clusterIdMismatchIsLoggedAndStopsNoMember() throws Exception {
        List<LiveMember> servers = bootstrap("a", "b", "c");
        servers.get(2).close();
        try (var log = new CapturedLog("io.quorate.engine")) {
            ServerConfig defaults = config("c", "other", false);

            LiveMember otherClusterMember =
                    start(defaults.with(INITIAL_CLUSTER_TOKEN, "another-token"));
            Wait.until(() ->
                    log.contains("request cluster ID mismatch")
                            && log.contains(
                                    "request sent was ignored by remote peer due to cluster ID"
                                            + " mismatch"));
            put(servers.get(0), "key", "value");
            assertEquals("value", get(servers.get(1), "key"));
            assertFalse(otherClusterMember.terminated().isDone());
        }
    }

    @Test
    @Tag("CS-02")
    @Tag("EX-07")
    @Tag("FL-34")
    void joinFailsIfPeersAreUnreachableOrMembershipDiffers() throws Exception {
        reservePeerUrl("a");
        reservePeerUrl("d");
        String unreachableError = startError(config("d", "d", true));
        assertTrue(
                unreachableError.startsWith("cannot fetch cluster info from peer urls"),
                unreachableError);
        peerUrlsByName.remove("d");
        LiveMember first = bootstrap("a").getFirst();
        reservePeerUrl("d");
        String notAddedError = startError(config("d", "d", true));
        assertTrue(notAddedError.endsWith("member count is unequal"), notAddedError);

        // The configured cluster has the right size, but another peer URL.
        retryChange(() -> addLearner(first, "http://127.0.0.1:1"));
        String otherUrlError = startError(config("d", "d", true));
        assertTrue(
                otherUrlError.contains("PeerURLs: no match found for existing member"),
                otherUrlError);
    }

    @Test
    @Tag("CS-04")
    @Tag("RC-09")
    void memberThatWasAddedByHostNameJoinsByAddress() throws Exception {
        String hostName = InetAddress.getLocalHost().getHostName();
        assumeFalse(hostName.equals("localhost"), "this host has no name other than localhost");
        LiveMember first = bootstrap("a").getFirst();
        int port = FreePorts.next();
        String addedUrl = "http://" + hostName + ":" + port;
        retryChange(() -> addLearner(first, addedUrl));

        String address = InetAddress.getByName(hostName).getHostAddress();
        peerUrlsByName.put("b", MemberUrl.of("http", address, port));
        start(config("b", "b", true)).awaitReady();
        assertEquals("b", memberWithPeerUrl(addedUrl, first).getName());
    }
}
