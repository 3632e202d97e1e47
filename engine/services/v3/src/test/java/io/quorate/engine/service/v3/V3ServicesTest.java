package io.quorate.engine.service.v3;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.put;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DowngradeInfo;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.health.HealthCheckRequest;
import io.quorate.api.proto.health.HealthCheckResponse;
import io.quorate.api.proto.health.HealthCheckResponse.ServingStatus;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.api.proto.health.HealthListRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.settings.Configuration;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Tests service registration, health, status, hashes, the member list and call metrics. */
class V3ServicesTest {
    @AutoClose private final V3Server server = new V3Server();

    @Test
    @Tag("GS-01")
    void everyMethodOfEveryServiceIsRegistered() {
        Set<String> expected = new HashSet<>();
        List.of(
                        KVGrpc.getServiceDescriptor(),
                        WatchGrpc.getServiceDescriptor(),
                        LeaseGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        MaintenanceGrpc.getServiceDescriptor(),
                        AuthGrpc.getServiceDescriptor(),
                        LockGrpc.getServiceDescriptor(),
                        ElectionGrpc.getServiceDescriptor(),
                        HealthGrpc.getServiceDescriptor())
                .forEach(s -> s.getMethods().forEach(m -> expected.add(m.getFullMethodName())));
        Set<String> registered = new HashSet<>();
        for (ServerServiceDefinition service : createServices()) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                registered.add(method.getMethodDescriptor().getFullMethodName());
            }
        }
        assertEquals(expected, registered);
    }

    private List<ServerServiceDefinition> createServices() {
        return V3Services.create(
                server.node.api(),
                new Pipeline(server.node.api(), RequestPolicies.NONE),
                Configuration.DEFAULT,
                Optional.empty(),
                Optional.empty(),
                server.metrics);
    }

    @Test
    @Tag("GS-02")
    void unknownServicesAndMethodsAreUnimplemented() {
        MethodDescriptor<StatusRequest, StatusResponse> knownMethod =
                MaintenanceGrpc.getStatusMethod();
        for (String name :
                List.of(
                        "etcdserverpb.Maintenance/UnknownMethod",
                        "grpc.reflection.v1.ServerReflection/ServerReflectionInfo")) {
            MethodDescriptor<StatusRequest, StatusResponse> unknownMethod =
                    knownMethod.toBuilder().setFullMethodName(name).build();
            StatusRuntimeException rejection =
                    assertThrows(
                            StatusRuntimeException.class,
                            () ->
                                    ClientCalls.blockingUnaryCall(
                                            server.channel,
                                            unknownMethod,
                                            CallOptions.DEFAULT,
                                            StatusRequest.getDefaultInstance()));
            assertEquals(Status.Code.UNIMPLEMENTED, rejection.getStatus().getCode());
        }
    }

    @Test
    @Tag("GS-15")
    void healthReportsServingForWholeServer() {
        HealthCheckRequest wholeServerRequest = HealthCheckRequest.getDefaultInstance();
        HealthCheckRequest unknownServiceRequest =
                HealthCheckRequest.newBuilder().setService("KV").build();

        assertEquals(ServingStatus.SERVING, server.health.check(wholeServerRequest).getStatus());
        assertRejected(
                Status.Code.NOT_FOUND,
                "unknown service",
                () -> server.health.check(unknownServiceRequest));
        Iterator<HealthCheckResponse> watch = server.health.watch(wholeServerRequest);
        assertEquals(ServingStatus.SERVING, watch.next().getStatus());
        assertEquals(
                ServingStatus.SERVICE_UNKNOWN,
                server.health.watch(unknownServiceRequest).next().getStatus());
        assertEquals(
                Set.of(""),
                server.health
                        .list(HealthListRequest.getDefaultInstance())
                        .getStatusesMap()
                        .keySet());
    }

    @Test
    @Tag("MA-05")
    @Tag("MA-06")
    @Tag("MA-07")
    @Tag("SE-44")
    void statusReportsLocalState() {
        server.kv.put(put("k", "v"));
        StatusResponse status = server.maintenance.status(StatusRequest.getDefaultInstance());

        assertEquals(2, status.getHeader().getRevision());
        assertEquals(server.node.cluster().memberId(), status.getHeader().getMemberId());
        assertEquals(ServerVersion.ETCD, status.getVersion());
        assertEquals(ServerVersion.CLUSTER, status.getStorageVersion());
        assertEquals(server.node.cluster().memberId(), status.getLeader());
        assertEquals(server.node.cluster().term(), status.getRaftTerm());
        assertEquals(server.node.cluster().committedIndex(), status.getRaftIndex());
        assertEquals(status.getRaftIndex(), status.getRaftAppliedIndex());
        assertNotEquals(0, status.getRaftIndex());
        assertEquals(2L << 30, status.getDbSizeQuota());
        assertTrue(status.hasDowngradeInfo());
        assertEquals(DowngradeInfo.getDefaultInstance(), status.getDowngradeInfo());
        assertEquals(server.node.maintenance().status().dbSize(), status.getDbSize());
        assertEquals(server.node.maintenance().status().dbSizeInUse(), status.getDbSizeInUse());
        assertTrue(status.getDbSizeInUse() > 0);
        assertFalse(status.getIsLearner());
        assertEquals(0, status.getErrorsCount());
    }

    @Test
    @Tag("ME-08")
    void quotaIsExportedAsMetric() {
        assertMetric("etcd_server_quota_backend_bytes 2.147483648e+09\n");
    }

    @Test
    @Tag("MA-12")
    @Tag("MA-13")
    void hashKvReportsItsRevisionRange() {
        server.kv.put(put("k", "1"));
        HashKVResponse first = hashKv(0);
        server.kv.put(put("k", "2"));
        HashKVResponse second = hashKv(0);

        assertEquals(-1, first.getCompactRevision());
        assertEquals(2, first.getHashRevision());
        assertEquals(3, second.getHashRevision());
        assertEquals(3, second.getHeader().getRevision());
        assertNotEquals(first.getHash(), second.getHash());
        assertEquals(first.getHash(), hashKv(2).getHash());
        assertRejected(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: mvcc: required revision is a future revision",
                () -> hashKv(4));
        server.kv.compact(CompactionRequest.newBuilder().setRevision(3).build());
        assertEquals(3, hashKv(0).getCompactRevision());
        assertRejected(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: mvcc: required revision has been compacted",
                () -> hashKv(2));
    }

    private HashKVResponse hashKv(long revision) {
        return server.maintenance.hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }

    @Test
    @Tag("CL-09")
    @Tag("CL-12")
    void memberListShowsPublishedAttributes() {
        MemberListResponse serializableResponse =
                server.cluster.memberList(MemberListRequest.getDefaultInstance());
        MemberListResponse linearizableResponse =
                server.cluster.memberList(
                        MemberListRequest.newBuilder().setLinearizable(true).build());

        assertEquals(
                List.of(
                        Member.newBuilder()
                                .setID(server.node.cluster().memberId())
                                .setName("default")
                                .addPeerURLs("http://127.0.0.1:2380")
                                .addClientURLs("http://127.0.0.1:2379")
                                .build()),
                serializableResponse.getMembersList());
        assertEquals(serializableResponse, linearizableResponse);
        assertEquals(
                server.node.cluster().clusterId(), serializableResponse.getHeader().getClusterId());
        assertEquals(
                server.node.cluster().memberId(), serializableResponse.getHeader().getMemberId());
        assertEquals(server.node.cluster().term(), serializableResponse.getHeader().getRaftTerm());
        assertEquals(0, serializableResponse.getHeader().getRevision());
    }

    @Test
    @Tag("ME-37")
    void callMetricsStartAtZero() {
        String putLabels =
                "{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} ";
        String handledFormat =
                "grpc_server_handled_total{grpc_code=\"%s\",grpc_method=\"Put\","
                        + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} %d\n";
        assertMetric("grpc_server_started_total" + putLabels + "0\n");
        assertMetric("grpc_server_msg_received_total" + putLabels + "0\n");
        assertMetric("grpc_server_msg_sent_total" + putLabels + "0\n");
        assertMetric(handledFormat.formatted("OK", 0));
        assertMetric(
                "grpc_server_started_total{grpc_method=\"Watch\","
                        + "grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 0\n");

        int responseBytes = server.kv.put(put("k", "v")).getSerializedSize();
        assertRejected(
                Status.Code.INVALID_ARGUMENT,
                "etcdserver: key is not provided",
                () -> server.kv.put(put("", "v")));

        assertMetric("etcd_network_client_grpc_received_bytes_total 9\n");
        assertMetric("etcd_network_client_grpc_sent_bytes_total " + responseBytes + "\n");
        assertMetric("grpc_server_started_total" + putLabels + "2\n");
        assertMetric("grpc_server_msg_received_total" + putLabels + "2\n");
        assertMetric("grpc_server_msg_sent_total" + putLabels + "1\n");
        assertMetric(handledFormat.formatted("OK", 1));
        assertMetric(handledFormat.formatted("InvalidArgument", 1));
        assertMetric(handledFormat.formatted("Canceled", 0));
        assertFalse(server.metricsText().contains("grpc_server_handling_seconds"));
    }

    private void assertMetric(String sample) {
        String text = server.metricsText();
        assertTrue(text.contains(sample), () -> sample + " is not in\n" + text);
    }
}
