package io.quorate.proxy;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.proxy.namespace.Namespace;
import io.quorate.proxy.upstream.UnaryCall;
import io.quorate.proxy.upstream.Upstream;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds the proxy's gRPC services. A method without its own handler is forwarded to a member as
 * raw bytes, and the response and status are returned unchanged.
 */
final class ProxyServices {
    static final List<ServiceDescriptor> SERVICES =
            List.of(
                    KVGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    AuthGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor(),
                    HealthGrpc.getServiceDescriptor());

    private static final Status SNAPSHOT_DENIED =
            Status.PERMISSION_DENIED.withDescription(
                    "a snapshot has the keys outside this proxy's --namespace; save it from a member");

    private final Upstream upstream;
    private final Namespace namespace;
    private final Map<String, ServerMethodDefinition<?, ?>> overrides = new HashMap<>();

    ProxyServices(Upstream upstream, Namespace namespace) {
        this.upstream = upstream;
        this.namespace = namespace;
    }

    /** Returns a call that forwards a unary method to the cluster, with namespace translation. */
    UnaryCall upstreamCall(MethodDescriptor<?, ?> method) {
        return upstreamCall(method, namespace.translationFor(method).responseCopies());
    }

    /** Like {@link #upstreamCall(MethodDescriptor)}, for a response that is held in more copies. */
    UnaryCall upstreamCall(MethodDescriptor<?, ?> method, int copies) {
        return namespace.translationFor(method).decorate(upstream.unaryCall(method, copies));
    }

    /** Overrides the handler of a unary method. */
    ProxyServices override(MethodDescriptor<?, ?> method, UnaryCall call) {
        return override(
                ServerMethodDefinition.create(
                        RawMarshaller.forMethod(method),
                        new UnaryHandler(call, upstream.responseMemory())));
    }

    /** Overrides the handler of a method. */
    ProxyServices override(ServerMethodDefinition<?, ?> definition) {
        overrides.put(definition.getMethodDescriptor().getFullMethodName(), definition);
        return this;
    }

    List<ServerServiceDefinition> definitions() {
        return SERVICES.stream().map(this::definition).toList();
    }

    private ServerServiceDefinition definition(ServiceDescriptor service) {
        ServerServiceDefinition.Builder builder =
                ServerServiceDefinition.builder(service.getName());
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
            ServerMethodDefinition<?, ?> definition =
                    overrides.getOrDefault(method.getFullMethodName(), passThrough(method));
            builder.addMethod(definition);
        }
        return builder.build();
    }

    private ServerMethodDefinition<?, ?> passThrough(MethodDescriptor<?, ?> method) {
        if (namespace.hidesKeys() && method.equals(MaintenanceGrpc.getSnapshotMethod())) {
            return ServerMethodDefinition.create(
                    RawMarshaller.forMethod(method),
                    (call, headers) -> {
                        call.close(SNAPSHOT_DENIED, new Metadata());
                        return new ServerCall.Listener<>() {};
                    });
        }
        ServerCallHandler<byte[], byte[]> handler =
                method.getType() == MethodDescriptor.MethodType.UNARY
                        ? new UnaryHandler(upstreamCall(method), upstream.responseMemory())
                        : new StreamForwarder(upstream, method, namespace.translationFor(method));
        return ServerMethodDefinition.create(RawMarshaller.forMethod(method), handler);
    }
}
