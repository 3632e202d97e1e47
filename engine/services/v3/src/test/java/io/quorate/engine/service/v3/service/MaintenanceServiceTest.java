package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.delete;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.op;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.service.v3.TestRequests.txnOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmRequest.AlarmAction;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.DefragmentResponse;
import io.quorate.api.proto.DowngradeRequest;
import io.quorate.api.proto.DowngradeRequest.DowngradeAction;
import io.quorate.api.proto.DowngradeResponse;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.HashRequest;
import io.quorate.api.proto.HashResponse;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MoveLeaderRequest;
import io.quorate.api.proto.MoveLeaderResponse;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/**
 * Tests the Maintenance service. The expected messages, codes and fields are those of etcd 3.7.3.
 */
class MaintenanceServiceTest {
    @AutoClose private final V3Server server = new V3Server();

    private AlarmResponse alarm(AlarmAction action, long memberId, int type) {
        return server.maintenance.alarm(
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setMemberID(memberId)
                        .setAlarmValue(type)
                        .build());
    }

    private static AlarmMember alarmMember(long id, int type) {
        return AlarmMember.newBuilder().setMemberID(id).setAlarmValue(type).build();
    }

    private StatusResponse status() {
        return server.maintenance.status(StatusRequest.getDefaultInstance());
    }

    @Test
    @Tag("MA-01")
    @Tag("MA-02")
    @Tag("MA-03")
    @Tag("MA-04")
    @Tag("MA-08")
    void alarmsAreRaisedListedAndCleared() {
        server.kv.put(put("k", "v"));
        AlarmResponse emptyResponse = alarm(AlarmAction.GET, 0, 0);
        assertEquals(List.of(), emptyResponse.getAlarmsList());
        assertEquals(server.kv.range(get("k")).getHeader(), emptyResponse.getHeader());

        assertEquals(List.of(), alarm(AlarmAction.ACTIVATE, 5, 0).getAlarmsList());
        AlarmResponse activateResponse = alarm(AlarmAction.ACTIVATE, 5, AlarmType.CORRUPT_VALUE);
        assertEquals(List.of(alarmMember(5, 2)), activateResponse.getAlarmsList());
        assertEquals(emptyResponse.getHeader(), activateResponse.getHeader());
        alarm(AlarmAction.ACTIVATE, 6, AlarmType.NOSPACE_VALUE);
        alarm(AlarmAction.ACTIVATE, 7, 7);
        assertEquals(
                List.of(alarmMember(6, 1), alarmMember(5, 2), alarmMember(7, 7)),
                alarm(AlarmAction.GET, 99, 0).getAlarmsList());
        assertEquals(
                List.of(alarmMember(5, 2)),
                alarm(AlarmAction.GET, 0, AlarmType.CORRUPT_VALUE).getAlarmsList());
        assertEquals(
                List.of(
                        "memberID:6 alarm:NOSPACE",
                        "memberID:5 alarm:CORRUPT",
                        "memberID:7 alarm:7"),
                status().getErrorsList());

        assertEquals(List.of(), alarm(AlarmAction.DEACTIVATE, 0, 2).getAlarmsList());
        assertEquals(
                List.of(alarmMember(5, 2)), alarm(AlarmAction.DEACTIVATE, 5, 2).getAlarmsList());
        assertEquals(List.of(), alarm(AlarmAction.DEACTIVATE, 5, 2).getAlarmsList());
        assertEquals(2, alarm(AlarmAction.GET, 0, 0).getAlarmsCount());
    }

    @Test
    @Tag("SE-48")
    @Tag("ER-11")
    void noSpaceAlarmAllowsOnlyReadsAndDeletes() {
        server.kv.put(put("k", "v"));
        alarm(AlarmAction.ACTIVATE, 6, AlarmType.NOSPACE_VALUE);
        String message = "etcdserver: mvcc: database space exceeded";
        assertRejected(Status.Code.RESOURCE_EXHAUSTED, message, () -> server.kv.put(put("k", "w")));
        assertRejected(
                Status.Code.RESOURCE_EXHAUSTED,
                message,
                () -> server.kv.txn(txnOf(op(put("k", "w")))));
        assertEquals(1, server.kv.range(get("k")).getCount());
        server.kv.txn(txnOf(op(delete("k"))));
        assertEquals(0, server.kv.range(get("k")).getCount());
        assertRejected(Status.Code.RESOURCE_EXHAUSTED, message, this::grantLease);
    }

    @Test
    @Tag("SE-50")
    @Tag("ER-54")
    void corruptAlarmRejectsWritesButAllowsReads() {
        server.kv.put(put("k", "v"));
        alarm(AlarmAction.ACTIVATE, 6, AlarmType.CORRUPT_VALUE);
        String message = "etcdserver: corrupt cluster";
        assertRejected(Status.Code.DATA_LOSS, message, () -> server.kv.put(put("k", "w")));
        assertRejected(Status.Code.DATA_LOSS, message, () -> server.kv.deleteRange(delete("k")));
        assertRejected(Status.Code.DATA_LOSS, message, () -> server.kv.txn(txnOf(op(delete("k")))));
        assertRejected(
                Status.Code.DATA_LOSS,
                message,
                () -> server.kv.compact(CompactionRequest.newBuilder().setRevision(2).build()));
        assertEquals(1, server.kv.range(get("k")).getCount());
        assertTrue(server.kv.txn(txnOf(op(get("k")))).getSucceeded());
        assertRejected(Status.Code.DATA_LOSS, message, this::grantLease);
    }

    private void grantLease() {
        LeaseGrpc.newBlockingStub(server.channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build());
    }

    @Test
    @Tag("SE-51")
    void compactionReducesSizeInUseWithoutDefragmentation() {
        for (int i = 0; i < 10; i++) server.kv.put(put("k", "v".repeat(100_000)));
        // This removes nothing, but waits until the backend has committed the puts.
        CompactionRequest.Builder compact = CompactionRequest.newBuilder().setPhysical(true);
        server.kv.compact(compact.setRevision(2).build());
        StatusResponse before = status();
        assertTrue(before.getDbSizeInUse() > 1_000_000, before::toString);
        assertTrue(before.getDbSize() >= before.getDbSizeInUse(), before::toString);

        server.kv.compact(compact.setRevision(11).build());
        StatusResponse after = status();
        assertTrue(after.getDbSizeInUse() < 200_000, after::toString);
    }

    @Test
    void unknownAlarmActionIsRejected() {
        assertRejected(
                Status.Code.INVALID_ARGUMENT,
                "etcdserverpb.AlarmRequest.action 7 is not known to this server; use GET, ACTIVATE"
                        + " or DEACTIVATE",
                () ->
                        server.maintenance.alarm(
                                AlarmRequest.newBuilder().setActionValue(7).build()));
    }

    @Test
    @Tag("MA-10")
    @Tag("SE-30")
    @Tag("ME-19")
    void defragmentReturnsEmptyResponse() {
        server.kv.put(put("k", "v"));
        assertEquals(
                DefragmentResponse.getDefaultInstance(),
                server.maintenance.defragment(DefragmentRequest.getDefaultInstance()));
        assertEquals(1, server.kv.range(get("k")).getCount());
        String metrics = server.metricsText();
        assertTrue(metrics.contains("etcd_disk_backend_defrag_duration_seconds_count 1\n"));
        assertTrue(metrics.contains("etcd_disk_defrag_inflight 0\n"));
    }

    @Test
    @Tag("MA-11")
    @Tag("ME-22")
    void storeHashChangesAfterWrite() {
        server.kv.put(put("k", "v"));
        HashResponse hashBeforeWrite = server.maintenance.hash(HashRequest.getDefaultInstance());
        assertEquals(server.kv.range(get("k")).getHeader(), hashBeforeWrite.getHeader());
        assertEquals(hashBeforeWrite, server.maintenance.hash(HashRequest.getDefaultInstance()));
        server.kv.put(put("k", "w"));
        assertNotEquals(
                hashBeforeWrite.getHash(),
                server.maintenance.hash(HashRequest.getDefaultInstance()).getHash());
        assertTrue(server.metricsText().contains("\netcd_mvcc_hash_duration_seconds_count 3\n"));
    }

    @Test
    @Tag("MA-12")
    void hashKvRetainsCompactionHash() {
        server.kv.put(put("a", "1"));
        server.kv.put(put("b", "2"));
        server.kv.put(put("a", "3"));
        server.kv.deleteRange(delete("b"));
        server.kv.compact(CompactionRequest.newBuilder().setRevision(5).setPhysical(true).build());
        assertHash(1125682900L, -1, 5, hashKv(5));
        assertHash(3184071396L, 5, 5, hashKv(0));
        assertHash(1084519789L, 5, -3, hashKv(-3));
    }

    private HashKVResponse hashKv(long revision) {
        return server.maintenance.hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }

    private static void assertHash(
            long hash, long compactRevision, long hashRevision, HashKVResponse response) {
        assertEquals(hash, Integer.toUnsignedLong(response.getHash()));
        assertEquals(compactRevision, response.getCompactRevision());
        assertEquals(hashRevision, response.getHashRevision());
        assertEquals(5, response.getHeader().getRevision());
    }

    @Test
    @Tag("MA-18")
    @Tag("SE-30")
    @Tag("ER-56")
    void moveLeaderRequiresVotingMember() {
        assertRejected(
                Status.Code.FAILED_PRECONDITION,
                "etcdserver: bad leader transferee",
                () -> moveLeader(1234));
        assertEquals(
                MoveLeaderResponse.getDefaultInstance(),
                moveLeader(server.node.cluster().memberId()));
    }

    private MoveLeaderResponse moveLeader(long targetId) {
        return server.maintenance.moveLeader(
                MoveLeaderRequest.newBuilder().setTargetID(targetId).build());
    }

    private DowngradeResponse downgrade(DowngradeAction action, String version) {
        return server.maintenance.downgrade(
                DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
    }

    @Test
    @Tag("MA-19")
    @Tag("MA-22")
    @Tag("ER-57")
    @Tag("ER-58")
    @Tag("DG-03")
    void downgradeAllowsOnlyPreviousMinorVersion() {
        assertEquals("3.7", downgrade(DowngradeAction.VALIDATE, "3.6").getVersion());
        assertEquals("3.7", downgrade(DowngradeAction.VALIDATE, "3.6.4").getVersion());
        for (String invalidVersion : List.of("", "3", "3.x", "3.6.", "three")) {
            assertRejected(
                    Status.Code.INVALID_ARGUMENT,
                    "etcdserver: wrong downgrade target version format",
                    () -> downgrade(DowngradeAction.VALIDATE, invalidVersion));
        }
        for (String invalidVersion : List.of("3.7.0", "3.5", "4.6", "2.6")) {
            assertRejected(
                    Status.Code.INVALID_ARGUMENT,
                    "etcdserver: invalid downgrade target version",
                    () -> downgrade(DowngradeAction.ENABLE, invalidVersion));
        }
        assertRejected(
                Status.Code.UNKNOWN,
                "etcdserver: unknown method",
                () ->
                        server.maintenance.downgrade(
                                DowngradeRequest.newBuilder().setActionValue(9).build()));
    }

    @Test
    @Tag("MA-22")
    @Tag("ER-59")
    void downgradeRequiresClusterVersion() {
        DowngradeValidator.Version target = DowngradeValidator.parseTarget("3.6");
        EtcdException rejection =
                assertThrows(
                        EtcdException.class,
                        () ->
                                DowngradeValidator.validateTarget(
                                        target, Optional.empty(), DowngradeInfo.NONE));
        assertEquals(EtcdError.NO_CLUSTER_VERSION, rejection.error());
    }

    @Test
    @Tag("MA-07")
    @Tag("MA-20")
    @Tag("MA-21")
    @Tag("MA-22")
    @Tag("ER-60")
    void downgradeCanBeEnabledAndCancelled() {
        assertEquals("3.7", downgrade(DowngradeAction.CANCEL, "").getVersion());
        DowngradeResponse enableResponse = downgrade(DowngradeAction.ENABLE, "3.6");
        assertEquals("3.7", enableResponse.getVersion());
        assertEquals(status().getHeader(), enableResponse.getHeader());
        // The version change was proposed before this write, so it is applied once the write
        // returns.
        server.kv.put(put("k", "v"));
        assertTrue(status().getDowngradeInfo().getEnabled());
        assertEquals("3.6.0", status().getDowngradeInfo().getTargetVersion());
        assertEquals("3.6.0", status().getStorageVersion());
        assertRejected(
                Status.Code.FAILED_PRECONDITION,
                "etcdserver: cluster has a downgrade job in progress",
                () -> downgrade(DowngradeAction.ENABLE, "3.5"));

        assertEquals("3.6", downgrade(DowngradeAction.CANCEL, "").getVersion());
        server.kv.put(put("k", "v"));
        assertFalse(status().getDowngradeInfo().getEnabled());
        assertEquals("3.7.0", status().getStorageVersion());
    }
}
