package io.quorate.engine.server;

import static io.quorate.engine.settings.FeatureSettings.MAX_LEARNERS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberPromoteRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.StatusRequest;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tests adding, promoting, updating and removing members of a running cluster. */
@Tag("ci")
final class ClusterMembershipIT extends ClusterTestBase {
    @Test
    @Tag("RC-06")
    @Tag("CL-01")
    @Tag("CL-10")
    @Tag("CL-11")
    @Tag("CL-14")
    @Tag("RC-05")
    @Tag("RC-09")
    @Tag("EX-03")
    @Tag("GS-13")
    @Tag("ER-55")
    void learnerJoinsIsPromotedAndRemoved() throws Exception {
        LiveMember first = bootstrap("a").getFirst();
        put(first, "key", "value");
        MemberUrl url = reservePeerUrl("b");
        retryChange(() -> addLearner(first, url.text()));
        Member addedMember = memberWithPeerUrl(url.text(), first);
        assertEquals("", addedMember.getName());
        assertRejected(
                "etcdserver: too many learner members in cluster",
                Status.Code.FAILED_PRECONDITION,
                () ->
                        first.cluster.memberAdd(
                                MemberAddRequest.newBuilder()
                                        .addPeerURLs("http://127.0.0.1:1")
                                        .setIsLearner(true)
                                        .build()));
        LiveMember second = start(config("b", "b", true)).awaitReady();
        assertTrue(second.node().maintenance().status().learner());
        assertLearnerRestrictions(second);
        retryChange(() ->
                first.cluster.memberPromote(
                        MemberPromoteRequest.newBuilder().setID(addedMember.getID()).build()));
        assertEquals(2, members(first).size());
        Wait.until(() -> !second.node().cluster().isLearner());
        assertRejected(
                "etcdserver: can only promote a learner member",
                Status.Code.FAILED_PRECONDITION,
                () ->
                        second.cluster.memberPromote(
                                MemberPromoteRequest.newBuilder()
                                        .setID(addedMember.getID())
                                        .build()));
        put(second, "key", "other");
        assertEquals("other", get(first, "key"));
        // The removal is accepted only once the two members have been connected for five seconds.
        retryChange(() ->
                first.cluster.memberRemove(
                        MemberRemoveRequest.newBuilder().setID(addedMember.getID()).build()));
        second.terminated().get();
        put(first, "key", "alone");
        // Restarted on its old data, the member learns of its removal again and shuts down
        // gracefully.
        LiveMember restartedMember = start(config("b", "b", true));
        restartedMember.terminated().get();
    }

    /**
     * Reconfigures the cluster while a client writes continuously. A removed member must never
     * rejoin.
     */
    @Test
    @Tag("T15")
    void reconfigurationUnderLoadNeverRestoresRemovedMember() throws Exception {
        shortTimeouts = true; // removing the leader causes an election
        List<LiveMember> servers = new ArrayList<>(bootstrap("a", "b", "c"));
        LiveMember leader = awaitLeader(servers, LiveMember::node);
        int leaderIndex = servers.indexOf(leader);
        String name = List.of("a", "b", "c").get(leaderIndex);
        LiveMember survivor = servers.get((leaderIndex + 1) % 3);
        AtomicBoolean stopped = new AtomicBoolean();

        CompletableFuture<Integer> writer =
                CompletableFuture.supplyAsync(() -> writeUntilStopped(stopped, survivor.kv));

        retryChange(() -> addLearner(survivor, "http://127.0.0.1:1"));
        long id = memberWithPeerUrl("http://127.0.0.1:1", survivor).getID();
        MemberUrl url = reservePeerUrl("d");
        MemberUpdateRequest update =
                MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(url.text()).build();
        retryChange(() -> survivor.cluster.memberUpdate(update));
        Member updatedMember =
                members(survivor).stream().filter(m -> m.getID() == id).findFirst().get();
        assertTrue(updatedMember.getIsLearner());
        assertEquals(List.of(url.text()), updatedMember.getPeerURLsList());
        MemberPromoteRequest promotion = MemberPromoteRequest.newBuilder().setID(id).build();
        assertRejected(
                LEARNER_NOT_READY_ERROR,
                Status.Code.FAILED_PRECONDITION,
                () -> survivor.cluster.memberPromote(promotion));
        LiveMember joinedMember = start(config("d", "d", true)).awaitReady();
        retryChange(() -> survivor.cluster.memberPromote(promotion));

        long removedId = leader.id();
        MemberRemoveRequest removal = MemberRemoveRequest.newBuilder().setID(removedId).build();
        retryChange(() -> survivor.cluster.memberRemove(removal));
        leader.terminated().get();
        LiveMember restartedRemovedMember = start(config(name, name, false));
        restartedRemovedMember.terminated().get();

        retryChange(() -> addMember(survivor, peerUrlsByName.get(name).text()));
        LiveMember replacement = start(config(name, "new-data-dir", true)).awaitReady();
        stopped.set(true);
        int writeCount = writer.get(60, TimeUnit.SECONDS);

        servers.set(leaderIndex, replacement);
        servers.add(joinedMember);
        for (LiveMember server : servers) {
            assertEquals("x", get(server, "w" + (writeCount - 1)));
            List<Member> members = members(server);
            assertEquals(4, members.size());
            assertTrue(members.stream().noneMatch(m -> m.getIsLearner() || m.getID() == removedId));
        }
        Wait.until(() ->
                servers.stream().map(s -> s.node().state().kv().hashKv(0).hash()).distinct().count()
                        == 1);
    }

    /** Writes keys until stopped, retrying failed writes, and returns how many succeeded. */
    private static int writeUntilStopped(AtomicBoolean stopped, KVGrpc.KVBlockingStub kv) {
        int writeCount = 0;
        while (!stopped.get() || writeCount == 0) {
            try {
                PutRequest.Builder put =
                        PutRequest.newBuilder().setValue(ByteString.copyFromUtf8("x"));
                kv.withDeadlineAfter(20, TimeUnit.SECONDS)
                        .put(put.setKey(ByteString.copyFromUtf8("w" + writeCount)).build());
                writeCount++;
            } catch (StatusRuntimeException e) {
                assertTrue(
                        Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED)
                                .contains(e.getStatus().getCode()),
                        e::toString);
            }
        }
        return writeCount;
    }

    private void assertLearnerRestrictions(LiveMember learner) {
        RangeRequest serializableRange =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key"))
                        .setSerializable(true)
                        .build();
        var kv = learner.kv;
        assertEquals("value", kv.range(serializableRange).getKvs(0).getValue().toStringUtf8());
        var maintenance = learner.maintenance;
        assertTrue(maintenance.status(StatusRequest.getDefaultInstance()).getIsLearner());
        assertTrue(maintenance.snapshot(SnapshotRequest.getDefaultInstance()).hasNext());
        for (Runnable call :
                List.<Runnable>of(
                        () -> get(learner, "key"),
                        () -> put(learner, "key", "x"),
                        () -> kv.rangeStream(serializableRange).next(),
                        () -> members(learner),
                        () ->
                                learner.leases.leaseLeases(
                                        LeaseLeasesRequest.getDefaultInstance()))) {
            assertRejected(
                    "etcdserver: rpc not supported for learner",
                    Status.Code.FAILED_PRECONDITION,
                    call);
        }
    }

    @Test
    @Tag("CL-02")
    @Tag("CL-03")
    @Tag("CL-04")
    @Tag("RC-02")
    @Tag("ER-18")
    @Tag("ER-19")
    @Tag("ER-17")
    void unsafeChangesAreRejectedWithEtcdErrors() throws Exception {
        LiveMember first = bootstrap("a").getFirst();
        for (String invalidUrl : List.of("127.0.0.1:1", "ftp://a:1", "http://a", "http://a:1/x")) {
            assertRejected(
                    "etcdserver: given member URLs are invalid",
                    Status.Code.INVALID_ARGUMENT,
                    () -> addMember(first, invalidUrl));
        }
        assertRejected(
                "etcdserver: Peer URLs already exists",
                Status.Code.FAILED_PRECONDITION,
                () -> addMember(first, peerUrlsByName.get("a").text()));
        assertRejected(
                "etcdserver: member not found",
                Status.Code.NOT_FOUND,
                () ->
                        first.cluster.memberUpdate(
                                MemberUpdateRequest.newBuilder()
                                        .setID(7)
                                        .addPeerURLs("http://127.0.0.1:1")
                                        .build()));
        // A single-member cluster can add one member, but not another until that one has started.
        addMember(first, "http://127.0.0.1:1");
        assertRejected(
                "etcdserver: re-configuration failed due to not enough started members",
                Status.Code.UNKNOWN,
                () -> addMember(first, "http://127.0.0.1:2"));
    }

    /** A follower forwards the caller's token, and the leader authorizes the request again. */
    @Test
    @Tag("CL-10")
    @Tag("CL-13")
    @Tag("PE-02")
    void followerForwardsPromotionWithCallerToken() throws Exception {
        List<LiveMember> servers = bootstrap("a", "b", "c");
        LiveMember leader = awaitLeader(servers, LiveMember::node);
        LiveMember follower = servers.stream().filter(s -> s != leader).findFirst().orElseThrow();
        MemberUrl url = reservePeerUrl("d");
        retryChange(() -> addLearner(follower, url.text()));
        long id = memberWithPeerUrl(url.text(), follower).getID();
        LiveMember learner = start(config("d", "d", true)).awaitReady();
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(follower.channel);
        for (String user : List.of("root", "alice")) {
            AuthUserAddRequest addRequest =
                    AuthUserAddRequest.newBuilder().setName(user).setPassword("secret").build();
            retryChange(() -> auth.userAdd(addRequest));
        }
        AuthUserGrantRoleRequest grantRequest =
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build();
        retryChange(() -> auth.userGrantRole(grantRequest));
        retryChange(() -> auth.authEnable(AuthEnableRequest.getDefaultInstance()));
        MemberPromoteRequest promoteRequest = MemberPromoteRequest.newBuilder().setID(id).build();
        assertRejected(
                "etcdserver: user name is empty",
                Status.Code.INVALID_ARGUMENT,
                () -> follower.cluster.memberPromote(promoteRequest));
        assertRejected(
                "etcdserver: permission denied",
                Status.Code.PERMISSION_DENIED,
                () -> asUser("alice", auth, follower.cluster).memberPromote(promoteRequest));
        retryChange(() -> asUser("root", auth, follower.cluster).memberPromote(promoteRequest));
        Wait.until(() -> !learner.node().cluster().isLearner());
        assertRejected(
                "etcdserver: can only promote a learner member",
                Status.Code.FAILED_PRECONDITION,
                () -> asUser("root", auth, follower.cluster).memberPromote(promoteRequest));
    }

    private static ClusterGrpc.ClusterBlockingStub asUser(
            String user, AuthGrpc.AuthBlockingStub auth, ClusterGrpc.ClusterBlockingStub stub) {
        String token =
                auth.authenticate(
                                AuthenticateRequest.newBuilder()
                                        .setName(user)
                                        .setPassword("secret")
                                        .build())
                        .getToken();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Test
    @Tag("CL-05")
    @Tag("ER-53")
    void addIsRejectedWhileMemberIsDown() throws Exception {
        List<LiveMember> servers = bootstrap("a", "b", "c");
        LiveMember first = servers.get(0);
        LiveMember stoppedMember = servers.get(2);
        stoppedMember.close();
        // A stopped member counts as connected until a ping fails.
        String activePeerSample =
                "\netcd_network_active_peers{Local=\"%x\",Remote=\"%x\"} 1\n"
                        .formatted(first.id(), stoppedMember.id());
        Wait.until(() -> !first.httpGet("/metrics").contains(activePeerSample));
        assertRejected(
                "etcdserver: unhealthy cluster",
                Status.Code.UNAVAILABLE,
                () -> addMember(first, "http://127.0.0.1:1"));
    }

    @Test
    @Tag("RC-06")
    @Tag("CL-06")
    @Tag("ER-23")
    @Tag("SE-52")
    @Tag("FL-99")
    void learnerCountIsLimitedByMaxLearners() throws Exception {
        LiveMember first = bootstrap("a").get(0);
        retryChange(() -> addLearner(first, "http://127.0.0.1:1"));
        assertRejected(
                "etcdserver: too many learner members in cluster",
                Status.Code.FAILED_PRECONDITION,
                () -> addLearner(first, "http://127.0.0.1:2"));
        first.close();

        LiveMember restartedMember =
                start(config("a", "a", false).with(MAX_LEARNERS, 2)).awaitReady();
        retryChange(() -> addLearner(restartedMember, "http://127.0.0.1:2"));
        assertRejected(
                "etcdserver: too many learner members in cluster",
                Status.Code.FAILED_PRECONDITION,
                () -> addLearner(restartedMember, "http://127.0.0.1:3"));
    }
}
