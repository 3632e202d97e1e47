package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.JetcdScenario.await;
import static io.quorate.e2e.clients.JetcdScenario.bytes;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Cluster;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Maintenance;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.maintenance.AlarmMember;
import io.etcd.jetcd.maintenance.AlarmResponse;
import io.etcd.jetcd.maintenance.HashKVResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.DeleteOption;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Compares jetcd's maintenance and membership operations on Quorate and etcd. */
@Tag("ci")
final class JetcdMaintenanceIT {
    private static final ByteSequence A = bytes("a");
    private static final int HASH_BYTES = 32;
    private static final long UNKNOWN_MEMBER_ID = 0xdead;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("MA-05")
    @Tag("MA-06")
    @Tag("MA-10")
    @Tag("MA-12")
    @Tag("MA-13")
    @Tag("MA-16")
    @Tag("MA-18")
    void maintenanceResponsesMatchEtcd() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                status: 3.7, leader true, applied all true, term true, in use true, learner false, errors []
                hash at 0: d6351a75 compacted -1 at 4
                hash at 3: 1fe6d6d6 compacted -1 at 4
                hash at 4: d6351a75 compacted -1 at 4
                hash at 5 failed: OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision
                hash: 608cb85c compacted 3 at 4
                hash at 2 failed: OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted
                defragment: done
                a: 3
                snapshot: true
                snapshot format: page-aligned true, checksum valid true
                move leader to itself: done
                move leader to unknown member failed: etcdserver: bad leader transferee
                """,
                JetcdMaintenanceIT::runMaintenanceScenario);
    }

    private static void runMaintenanceScenario(JetcdScenario scenario) throws Exception {
        Maintenance maintenance = scenario.client().getMaintenanceClient();
        KV kv = scenario.client().getKVClient();
        for (String value : List.of("1", "2", "3")) await(kv.put(A, bytes(value)));
        scenario.recordResponse(
                "status", maintenance.statusMember(scenario.uri()), JetcdMaintenanceIT::format);
        for (long revision : new long[] {0, 3, 4, 5}) {
            scenario.recordResponse(
                    "hash at " + revision,
                    maintenance.hashKV(scenario.uri(), revision),
                    JetcdMaintenanceIT::format);
        }
        await(kv.compact(3));
        scenario.recordResponse(
                "hash", maintenance.hashKV(scenario.uri(), 0), JetcdMaintenanceIT::format);
        scenario.recordResponse(
                "hash at 2", maintenance.hashKV(scenario.uri(), 2), JetcdMaintenanceIT::format);
        scenario.recordResponse(
                "defragment", maintenance.defragmentMember(scenario.uri()), _ -> "done");
        scenario.recordResponse(
                "a", kv.get(A), response -> response.getKvs().getFirst().getValue());
        ByteArrayOutputStream snapshotBytes = new ByteArrayOutputStream();
        scenario.recordResponse(
                "snapshot",
                maintenance.snapshot(snapshotBytes),
                size -> size == snapshotBytes.size());
        scenario.recordLine("snapshot format: " + describeSnapshot(snapshotBytes.toByteArray()));
        long memberId = await(maintenance.statusMember(scenario.uri())).getHeader().getMemberId();
        scenario.recordResponse(
                "move leader to itself", maintenance.moveLeader(memberId), _ -> "done");
        scenario.recordResponse(
                "move leader to unknown member",
                maintenance.moveLeader(UNKNOWN_MEMBER_ID),
                _ -> "done");
    }

    private static String format(StatusResponse status) {
        return "%s, leader %s, applied all %s, term %s, in use %s, learner %s, errors %s"
                .formatted(
                        status.getVersion().replaceAll("\\.[0-9]+$", ""),
                        status.getLeader() == status.getHeader().getMemberId(),
                        status.getRaftIndex() == status.getRaftAppliedIndex(),
                        status.getRaftTerm() > 0,
                        0 < status.getDbSizeInUse()
                                && status.getDbSizeInUse() <= status.getDbSize(),
                        status.isLearner(),
                        status.getErrorList());
    }

    private static String format(HashKVResponse hash) {
        return "%08x compacted %d at %d"
                .formatted(hash.getHash(), hash.getCompacted(), hash.getHeader().getRevision());
    }

    /**
     * Describes whether the snapshot consists of a multiple of 512 bytes followed by their SHA-256
     * hash.
     */
    private static String describeSnapshot(byte[] snapshotBytes) throws Exception {
        int databaseBytes = snapshotBytes.length - HASH_BYTES;
        byte[] hash =
                MessageDigest.getInstance("SHA-256")
                        .digest(Arrays.copyOf(snapshotBytes, databaseBytes));
        boolean hashMatches =
                Arrays.equals(
                        hash,
                        Arrays.copyOfRange(snapshotBytes, databaseBytes, snapshotBytes.length));
        return "page-aligned %s, checksum valid %s"
                .formatted(databaseBytes % 512 == 0, hashMatches);
    }

    @Test
    @Tag("MA-01")
    @Tag("MA-03")
    @Tag("MA-08")
    @Tag("SE-49")
    void noSpaceAlarmRejectsWritesUntilDisarmed() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                alarms: []
                filled: RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded
                alarms: [NOSPACE]
                alarm names this member: true
                errors: [memberID:SELF alarm:NOSPACE]
                put failed: RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded
                put before disarm failed: RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded
                disarm: [NOSPACE]
                disarm again: []
                alarms: []
                put: done
                """,
                JetcdMaintenanceIT::runNoSpaceScenario,
                "--quota-backend-bytes=4194304");
    }

    private static void runNoSpaceScenario(JetcdScenario scenario) throws Exception {
        Maintenance maintenance = scenario.client().getMaintenanceClient();
        KV kv = scenario.client().getKVClient();
        scenario.recordResponse("alarms", maintenance.listAlarms(), JetcdMaintenanceIT::format);
        scenario.recordLine("filled: " + putUntilRejected(kv));
        // If the last put exceeded the quota only at apply time, the alarm is raised after its
        // response.
        Wait.until(
                () -> !await(maintenance.listAlarms()).getAlarms().isEmpty(), () -> ": no alarm");
        AlarmMember alarm = await(maintenance.listAlarms()).getAlarms().getFirst();
        StatusResponse status = await(maintenance.statusMember(scenario.uri()));
        long memberId = status.getHeader().getMemberId();
        scenario.recordResponse("alarms", maintenance.listAlarms(), JetcdMaintenanceIT::format);
        scenario.recordLine("alarm names this member: " + (alarm.getMemberId() == memberId));
        // Go's protobuf library deliberately prints one or two spaces at random.
        scenario.recordLine(
                "errors: "
                        + status.getErrorList()
                                .toString()
                                .replace(Long.toUnsignedString(memberId), "SELF")
                                .replace("  ", " "));
        long revision =
                await(kv.delete(A, DeleteOption.builder().isPrefix(true).build()))
                        .getHeader()
                        .getRevision();
        scenario.recordResponse("put", kv.put(A, A), _ -> "done");
        await(kv.compact(revision));
        await(maintenance.defragmentMember(scenario.uri()));
        scenario.recordResponse("put before disarm", kv.put(A, A), _ -> "done");
        scenario.recordResponse(
                "disarm", maintenance.alarmDisarm(alarm), JetcdMaintenanceIT::format);
        scenario.recordResponse(
                "disarm again", maintenance.alarmDisarm(alarm), JetcdMaintenanceIT::format);
        scenario.recordResponse("alarms", maintenance.listAlarms(), JetcdMaintenanceIT::format);
        scenario.recordResponse("put", kv.put(A, A), _ -> "done");
    }

    /** Puts until a put is rejected, and returns the error message. */
    private static String putUntilRejected(KV kv) throws Exception {
        ByteSequence value = ByteSequence.from(new byte[200_000]);
        for (int i = 0; i < 1000; i++) {
            try {
                kv.put(bytes("a" + i), value).get(60, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                return e.getCause().getMessage();
            }
        }
        return "never";
    }

    private static List<String> format(AlarmResponse response) {
        return response.getAlarms().stream().map(alarm -> alarm.getAlarmType().name()).toList();
    }

    @Test
    @Tag("CL-01")
    @Tag("CL-02")
    @Tag("CL-03")
    @Tag("CL-06")
    @Tag("CL-07")
    @Tag("CL-08")
    @Tag("CL-09")
    @Tag("CL-11")
    @Tag("CL-14")
    @Tag("ER-22")
    void learnerMembershipChangesMatchEtcd() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                members: [m1 peers 1 clients 1 learner false]
                add a bad URL failed: etcdserver: given member URLs are invalid
                added: unstarted [http://127.0.0.1:1] clients [] learner true
                members: [m1 peers 1 clients 1 learner false, unstarted [http://127.0.0.1:1] clients [] learner true]
                add a taken URL failed: etcdserver: Peer URLs already exists
                add a second failed: etcdserver: too many learner members in cluster
                promote failed: etcdserver: can only promote a learner member which is in sync with leader
                promote unknown member failed: etcdserver: member not found
                update: done
                members: [m1 peers 1 clients 1 learner false, unstarted [http://127.0.0.1:2] clients [] learner true]
                remove: done
                remove again failed: etcdserver: member not found
                members: [m1 peers 1 clients 1 learner false]
                """,
                JetcdMaintenanceIT::runMembershipScenario);
    }

    private static void runMembershipScenario(JetcdScenario scenario) throws Exception {
        Cluster cluster = scenario.client().getClusterClient();
        URI learnerUrl = URI.create("http://127.0.0.1:1");
        URI updatedUrl = URI.create("http://127.0.0.1:2");
        recordMemberList(scenario, cluster);
        scenario.recordResponse(
                "add a bad URL",
                cluster.addMember(List.of(URI.create("http://127.0.0.1:1/path")), true),
                response -> format(response.getMember()));
        Member addedMember = await(cluster.addMember(List.of(learnerUrl), true)).getMember();
        scenario.recordLine("added: " + format(addedMember));
        recordMemberList(scenario, cluster);
        scenario.recordResponse(
                "add a taken URL",
                cluster.addMember(List.of(URI.create(scenario.peerUri())), true),
                response -> format(response.getMember()));
        scenario.recordResponse(
                "add a second",
                cluster.addMember(List.of(updatedUrl), true),
                response -> format(response.getMember()));
        scenario.recordResponse("promote", cluster.promoteMember(addedMember.getId()), _ -> "done");
        scenario.recordResponse(
                "promote unknown member", cluster.promoteMember(UNKNOWN_MEMBER_ID), _ -> "done");
        scenario.recordResponse(
                "update",
                cluster.updateMember(addedMember.getId(), List.of(updatedUrl)),
                _ -> "done");
        recordMemberList(scenario, cluster);
        scenario.recordResponse("remove", cluster.removeMember(addedMember.getId()), _ -> "done");
        scenario.recordResponse(
                "remove again", cluster.removeMember(addedMember.getId()), _ -> "done");
        recordMemberList(scenario, cluster);
    }

    private static void recordMemberList(JetcdScenario scenario, Cluster cluster) {
        scenario.recordResponse(
                "members",
                cluster.listMember(),
                response ->
                        response.getMembers().stream()
                                .map(JetcdMaintenanceIT::format)
                                .sorted()
                                .toList());
    }

    /** Formats a member. The URLs of a started member vary per run, so they are only counted. */
    private static String format(Member member) {
        return member.getName().isEmpty()
                ? "unstarted %s clients %s learner %s"
                        .formatted(member.getPeerURIs(), member.getClientURIs(), member.isLearner())
                : "%s peers %d clients %d learner %s"
                        .formatted(
                                member.getName(),
                                member.getPeerURIs().size(),
                                member.getClientURIs().size(),
                                member.isLearner());
    }
}
