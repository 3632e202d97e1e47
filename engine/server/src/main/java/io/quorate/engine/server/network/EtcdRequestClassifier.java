package io.quorate.engine.server.network;

import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.proto.memory.ParsedSize;

import java.util.Set;

/** Tells the listeners how the requests of etcd's APIs use memory. Thread-safe. */
final class EtcdRequestClassifier implements ServerMemory.RequestClassifier {
    /** The gRPC methods, and the ends of the JSON paths, of requests that wait for events. */
    private static final Set<String> LONG_LIVED_NAMES =
            Set.of(
                    "Watch",
                    "watch",
                    "LeaseKeepAlive",
                    "keepalive",
                    "Lock",
                    "lock",
                    "Campaign",
                    "campaign",
                    "Observe",
                    "observe");

    /** Lease renewals, health checks, and what an operator needs to relieve or back up a member. */
    private static final Set<String> ESSENTIAL_PATHS =
            Set.of(
                    "/etcdserverpb.Lease/LeaseKeepAlive",
                    "/etcdserverpb.Auth/Authenticate",
                    "/etcdserverpb.Cluster/MemberList",
                    "/etcdserverpb.KV/DeleteRange",
                    "/etcdserverpb.KV/Compact",
                    // etcdctl checks an endpoint's health with a read.
                    "/etcdserverpb.KV/Range",
                    "/etcdserverpb.Maintenance/Alarm",
                    "/etcdserverpb.Maintenance/Defragment",
                    "/etcdserverpb.Maintenance/Snapshot",
                    "/etcdserverpb.Maintenance/Status",
                    "/grpc.health.v1.Health/Check",
                    "/quorate.Support/Archive",
                    "/v3/auth/authenticate",
                    "/v3/kv/compaction",
                    "/v3/kv/deleterange",
                    "/v3/lease/keepalive",
                    "/v3/maintenance/alarm",
                    "/v3/maintenance/defragment",
                    "/v3/maintenance/status",
                    "/health",
                    "/livez",
                    "/readyz",
                    "/metrics",
                    "/version");

    @Override
    public boolean isLongLived(String target) {
        String path = pathOf(target);
        return LONG_LIVED_NAMES.contains(path.substring(path.lastIndexOf('/') + 1))
                || target.contains("wait=true");
    }

    @Override
    public boolean isEssential(String target) {
        return ESSENTIAL_PATHS.contains(pathOf(target));
    }

    /** A snapshot would have to start over if one of its messages found no memory. */
    @Override
    public boolean hasEssentialResponses(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName().equals("etcdserverpb.Maintenance/Snapshot");
    }

    @Override
    public long parsedBytes(MethodDescriptor<?, ?> method, byte[] message) {
        return method.getRequestMarshaller()
                                instanceof MethodDescriptor.PrototypeMarshaller<?> marshaller
                        && marshaller.getMessagePrototype() instanceof Message prototype
                ? ParsedSize.estimateRequest(prototype.getDescriptorForType(), message)
                : message.length;
    }

    private static String pathOf(String target) {
        int queryStart = target.indexOf('?');
        return queryStart < 0 ? target : target.substring(0, queryStart);
    }
}
