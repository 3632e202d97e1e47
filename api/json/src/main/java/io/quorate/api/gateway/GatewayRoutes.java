package io.quorate.api.gateway;

import static java.util.Map.entry;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;

import java.util.Map;

/**
 * Maps gateway paths to gRPC methods. etcd declares this mapping with options in its {@code .proto}
 * files; Quorate's copies omit those options. RangeStream has no path in etcd.
 */
final class GatewayRoutes {
    /** Keyed by the path after {@code /v3}. */
    static final Map<String, MethodDescriptor<?, ?>> METHODS_BY_PATH =
            Map.ofEntries(
                    // KV
                    entry("/kv/range", KVGrpc.getRangeMethod()),
                    entry("/kv/put", KVGrpc.getPutMethod()),
                    entry("/kv/deleterange", KVGrpc.getDeleteRangeMethod()),
                    entry("/kv/txn", KVGrpc.getTxnMethod()),
                    entry("/kv/compaction", KVGrpc.getCompactMethod()),
                    // Watch
                    entry("/watch", WatchGrpc.getWatchMethod()),
                    // Lease, including the three paths used before etcd 3.3
                    entry("/lease/grant", LeaseGrpc.getLeaseGrantMethod()),
                    entry("/lease/revoke", LeaseGrpc.getLeaseRevokeMethod()),
                    entry("/kv/lease/revoke", LeaseGrpc.getLeaseRevokeMethod()),
                    entry("/lease/keepalive", LeaseGrpc.getLeaseKeepAliveMethod()),
                    entry("/lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod()),
                    entry("/kv/lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod()),
                    entry("/lease/leases", LeaseGrpc.getLeaseLeasesMethod()),
                    entry("/kv/lease/leases", LeaseGrpc.getLeaseLeasesMethod()),
                    // Cluster
                    entry("/cluster/member/add", ClusterGrpc.getMemberAddMethod()),
                    entry("/cluster/member/remove", ClusterGrpc.getMemberRemoveMethod()),
                    entry("/cluster/member/update", ClusterGrpc.getMemberUpdateMethod()),
                    entry("/cluster/member/list", ClusterGrpc.getMemberListMethod()),
                    entry("/cluster/member/promote", ClusterGrpc.getMemberPromoteMethod()),
                    // Maintenance
                    entry("/maintenance/alarm", MaintenanceGrpc.getAlarmMethod()),
                    entry("/maintenance/status", MaintenanceGrpc.getStatusMethod()),
                    entry("/maintenance/defragment", MaintenanceGrpc.getDefragmentMethod()),
                    entry("/maintenance/hash", MaintenanceGrpc.getHashMethod()),
                    entry("/maintenance/hashkv", MaintenanceGrpc.getHashKVMethod()),
                    entry("/maintenance/snapshot", MaintenanceGrpc.getSnapshotMethod()),
                    entry(
                            "/maintenance/transfer-leadership",
                            MaintenanceGrpc.getMoveLeaderMethod()),
                    entry("/maintenance/downgrade", MaintenanceGrpc.getDowngradeMethod()),
                    // Auth
                    entry("/auth/enable", AuthGrpc.getAuthEnableMethod()),
                    entry("/auth/disable", AuthGrpc.getAuthDisableMethod()),
                    entry("/auth/status", AuthGrpc.getAuthStatusMethod()),
                    entry("/auth/authenticate", AuthGrpc.getAuthenticateMethod()),
                    entry("/auth/user/add", AuthGrpc.getUserAddMethod()),
                    entry("/auth/user/get", AuthGrpc.getUserGetMethod()),
                    entry("/auth/user/list", AuthGrpc.getUserListMethod()),
                    entry("/auth/user/delete", AuthGrpc.getUserDeleteMethod()),
                    entry("/auth/user/changepw", AuthGrpc.getUserChangePasswordMethod()),
                    entry("/auth/user/grant", AuthGrpc.getUserGrantRoleMethod()),
                    entry("/auth/user/revoke", AuthGrpc.getUserRevokeRoleMethod()),
                    entry("/auth/role/add", AuthGrpc.getRoleAddMethod()),
                    entry("/auth/role/get", AuthGrpc.getRoleGetMethod()),
                    entry("/auth/role/list", AuthGrpc.getRoleListMethod()),
                    entry("/auth/role/delete", AuthGrpc.getRoleDeleteMethod()),
                    entry("/auth/role/grant", AuthGrpc.getRoleGrantPermissionMethod()),
                    entry("/auth/role/revoke", AuthGrpc.getRoleRevokePermissionMethod()),
                    // Lock and Election
                    entry("/lock/lock", LockGrpc.getLockMethod()),
                    entry("/lock/unlock", LockGrpc.getUnlockMethod()),
                    entry("/election/campaign", ElectionGrpc.getCampaignMethod()),
                    entry("/election/proclaim", ElectionGrpc.getProclaimMethod()),
                    entry("/election/leader", ElectionGrpc.getLeaderMethod()),
                    entry("/election/observe", ElectionGrpc.getObserveMethod()),
                    entry("/election/resign", ElectionGrpc.getResignMethod()));

    private GatewayRoutes() {}
}
