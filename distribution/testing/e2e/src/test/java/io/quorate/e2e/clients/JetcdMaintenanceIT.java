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
final class JetcdMaintenanceIT {
    private static final ByteSequence A = bytes("a");
    private static final int HASH_BYTES = 32;
    private static final long UNKNOWN = 0xdead;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("GS-18")
    @Tag("MA-05")
    @Tag("MA-06")
    @Tag("MA-10")
    @Tag("MA-12")
    @Tag("MA-13")
    @Tag("MA-14")
    @Tag("MA-16")
    @Tag("MA-18")
    void maintenanceResponsesMatchEtcd() throws Exception {
        JetcdScenario.check(
                members,
                """
                status: 3.7, leads true, applied all true, term true, in use true, learner false, errors []
                hash at 0: d6351a75 compacted -1 at 4
                hash at 3: 1fe6d6d6 compacted -1 at 4
                hash at 4: d6351a75 compacted -1 at 4
                hash at 5 failed: OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision
                hash: 608cb85c compacted 3 at 4
                hash at 2 failed: OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted
                defragment: done
                a: 3
                snapshot: true
                snapshot is of whole pages true, of the right hash true
                move leader to itself: done
                move leader to nobody failed: etcdserver: bad leader transferee
                """,
                JetcdMaintenanceIT::runMaintenance);
    }

    private static void runMaintenance(JetcdScenario scenario) throws Exception {
        Maintenance maintenance = scenario.client().getMaintenanceClient();
        KV kv = scenario.client().getKVClient();
        for (String value : List.of("1", "2", "3")) await(kv.put(A, bytes(value)));
        scenario.print(
                "status", maintenance.statusMember(scenario.uri()), JetcdMaintenanceIT::show);
        for (long revision : new long[] {0, 3, 4, 5}) {
            scenario.print(
                    "hash at " + revision,
                    maintenance.hashKV(scenario.uri(), revision),
                    JetcdMaintenanceIT::show);
        }
        await(kv.compact(3));
        scenario.print("hash", maintenance.hashKV(scenario.uri(), 0), JetcdMaintenanceIT::show);
        scenario.print(
                "hash at 2", maintenance.hashKV(scenario.uri(), 2), JetcdMaintenanceIT::show);
        scenario.print("defragment", maintenance.defragmentMember(scenario.uri()), _ -> "done");
        scenario.print("a", kv.get(A), response -> response.getKvs().getFirst().getValue());
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        scenario.print("snapshot", maintenance.snapshot(file), size -> size == file.size());
        scenario.line("snapshot is " + describeSnapshot(file.toByteArray()));
        long self = await(maintenance.statusMember(scenario.uri())).getHeader().getMemberId();
        scenario.print("move leader to itself", maintenance.moveLeader(self), _ -> "done");
        scenario.print("move leader to nobody", maintenance.moveLeader(UNKNOWN), _ -> "done");
    }

    private static String show(StatusResponse status) {
        return "%s, leads %s, applied all %s, term %s, in use %s, learner %s, errors %s"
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

    private static String show(HashKVResponse hash) {
        return "%08x compacted %d at %d"
                .formatted(hash.getHash(), hash.getCompacted(), hash.getHeader().getRevision());
    }

    /** Checks that the snapshot is a multiple of 512 bytes followed by its SHA-256 hash. */
    private static String describeSnapshot(byte[] file) throws Exception {
        int databaseBytes = file.length - HASH_BYTES;
        byte[] hash =
                MessageDigest.getInstance("SHA-256").digest(Arrays.copyOf(file, databaseBytes));
        boolean hashMatches =
                Arrays.equals(hash, Arrays.copyOfRange(file, databaseBytes, file.length));
        return "of whole pages %s, of the right hash %s"
                .formatted(databaseBytes % 512 == 0, hashMatches);
    }

    @Test
    @Tag("MA-01")
    @Tag("MA-03")
    @Tag("MA-04")
    @Tag("MA-08")
    @Tag("MA-10")
    void noSpaceAlarmRejectsWritesUntilDisarmed() throws Exception {
        JetcdScenario.check(
                members,
                """
                alarms: []
                filled: RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded
                alarms: [NOSPACE]
                own alarm: true
                errors: [memberID:SELF alarm:NOSPACE]
                put failed: RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded
                put, freed but armed failed: RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded
                disarm: [NOSPACE]
                disarm again: []
                alarms: []
                put: done
                """,
                JetcdMaintenanceIT::fillsAndDisarms,
                "--quota-backend-bytes=4194304");
    }

    private static void fillsAndDisarms(JetcdScenario scenario) throws Exception {
        Maintenance maintenance = scenario.client().getMaintenanceClient();
        KV kv = scenario.client().getKVClient();
        scenario.print("alarms", maintenance.listAlarms(), JetcdMaintenanceIT::show);
        scenario.line("filled: " + fill(kv));
        // If the last put exceeded the quota only at apply time, the alarm is raised after its
        // response.
        io.quorate.e2e.framework.Cluster.await(
                () -> !await(maintenance.listAlarms()).getAlarms().isEmpty(), () -> ": no alarm");
        AlarmMember alarm = await(maintenance.listAlarms()).getAlarms().getFirst();
        StatusResponse status = await(maintenance.statusMember(scenario.uri()));
        long self = status.getHeader().getMemberId();
        scenario.print("alarms", maintenance.listAlarms(), JetcdMaintenanceIT::show);
        scenario.line("own alarm: " + (alarm.getMemberId() == self));
        // Go's protobuf library deliberately prints one or two spaces at random.
        scenario.line(
                "errors: "
                        + status.getErrorList()
                                .toString()
                                .replace(Long.toUnsignedString(self), "SELF")
                                .replace("  ", " "));
        long revision =
                await(kv.delete(A, DeleteOption.builder().isPrefix(true).build()))
                        .getHeader()
                        .getRevision();
        scenario.print("put", kv.put(A, A), _ -> "done");
        await(kv.compact(revision));
        await(maintenance.defragmentMember(scenario.uri()));
        scenario.print("put, freed but armed", kv.put(A, A), _ -> "done");
        scenario.print("disarm", maintenance.alarmDisarm(alarm), JetcdMaintenanceIT::show);
        scenario.print("disarm again", maintenance.alarmDisarm(alarm), JetcdMaintenanceIT::show);
        scenario.print("alarms", maintenance.listAlarms(), JetcdMaintenanceIT::show);
        scenario.print("put", kv.put(A, A), _ -> "done");
    }

    /** Puts until a put is rejected, and returns the error message. */
    private static String fill(KV kv) throws Exception {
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

    private static List<String> show(AlarmResponse response) {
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
    void learnerMembershipChangesMatchEtcd() throws Exception {
        JetcdScenario.check(
                members,
                """
                members: [m1 peers 1 clients 1 learner false]
                add a bad URL failed: etcdserver: given member URLs are invalid
                added: unstarted [http://127.0.0.1:1] clients [] learner true
                members: [m1 peers 1 clients 1 learner false, unstarted [http://127.0.0.1:1] clients [] learner true]
                add a taken URL failed: etcdserver: Peer URLs already exists
                add a second failed: etcdserver: too many learner members in cluster
                promote failed: etcdserver: can only promote a learner member which is in sync with leader
                promote nobody failed: etcdserver: member not found
                update: done
                members: [m1 peers 1 clients 1 learner false, unstarted [http://127.0.0.1:2] clients [] learner true]
                remove: done
                remove again failed: etcdserver: member not found
                members: [m1 peers 1 clients 1 learner false]
                """,
                JetcdMaintenanceIT::changesMembers);
    }

    private static void changesMembers(JetcdScenario scenario) throws Exception {
        Cluster cluster = scenario.client().getClusterClient();
        URI learner = URI.create("http://127.0.0.1:1");
        URI moved = URI.create("http://127.0.0.1:2");
        printList(scenario, cluster);
        scenario.print(
                "add a bad URL",
                cluster.addMember(List.of(URI.create("http://127.0.0.1:1/path")), true),
                response -> show(response.getMember()));
        Member added = await(cluster.addMember(List.of(learner), true)).getMember();
        scenario.line("added: " + show(added));
        printList(scenario, cluster);
        scenario.print(
                "add a taken URL",
                cluster.addMember(List.of(URI.create(scenario.peerUri())), true),
                response -> show(response.getMember()));
        scenario.print(
                "add a second",
                cluster.addMember(List.of(moved), true),
                response -> show(response.getMember()));
        scenario.print("promote", cluster.promoteMember(added.getId()), _ -> "done");
        scenario.print("promote nobody", cluster.promoteMember(UNKNOWN), _ -> "done");
        scenario.print("update", cluster.updateMember(added.getId(), List.of(moved)), _ -> "done");
        printList(scenario, cluster);
        scenario.print("remove", cluster.removeMember(added.getId()), _ -> "done");
        scenario.print("remove again", cluster.removeMember(added.getId()), _ -> "done");
        printList(scenario, cluster);
    }

    private static void printList(JetcdScenario scenario, Cluster cluster) {
        scenario.print(
                "members",
                cluster.listMember(),
                response ->
                        response.getMembers().stream()
                                .map(JetcdMaintenanceIT::show)
                                .sorted()
                                .toList());
    }

    /** Formats a member. The URLs of a started member vary per run, so they are only counted. */
    private static String show(Member member) {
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
