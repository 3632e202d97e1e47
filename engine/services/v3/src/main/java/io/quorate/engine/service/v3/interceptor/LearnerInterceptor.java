package io.quorate.engine.service.v3.interceptor;

import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;

import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Restricts a learner to serializable reads, status and snapshots. Clients must send other requests
 * to a voting member.
 */
public final class LearnerInterceptor implements ServerInterceptor {
    private static final Set<String> ALLOWED_METHODS =
            Set.of(
                    KVGrpc.getRangeMethod().getFullMethodName(),
                    MaintenanceGrpc.getStatusMethod().getFullMethodName(),
                    MaintenanceGrpc.getSnapshotMethod().getFullMethodName());

    private final BooleanSupplier isLearner;

    /**
     * Creates the interceptor.
     *
     * @param isLearner whether this member is currently a learner
     */
    public LearnerInterceptor(BooleanSupplier isLearner) {
        this.isLearner = isLearner;
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        if (!isLearner.getAsBoolean()) {
            return next.startCall(call, headers);
        }
        MethodDescriptor<ReqT, RespT> method = call.getMethodDescriptor();
        if (!ALLOWED_METHODS.contains(method.getFullMethodName())) {
            reject(call);
            return new ServerCall.Listener<>() {};
        }
        return new SerializableOnlyListener<>(call, next.startCall(call, headers));
    }

    private static void reject(ServerCall<?, ?> call) {
        call.close(GrpcStatuses.status(EtcdError.NOT_SUPPORTED_FOR_LEARNER), new Metadata());
    }

    /** Rejects linearizable range requests, which need the leader. */
    private static final class SerializableOnlyListener<ReqT>
            extends ForwardingServerCallListener.SimpleForwardingServerCallListener<ReqT> {
        private final ServerCall<ReqT, ?> call;
        private boolean rejected;

        SerializableOnlyListener(ServerCall<ReqT, ?> call, ServerCall.Listener<ReqT> next) {
            super(next);
            this.call = call;
        }

        @Override
        public void onMessage(ReqT request) {
            if (request instanceof RangeRequest range && !range.getSerializable()) {
                rejected = true;
                reject(call);
            } else {
                super.onMessage(request);
            }
        }

        @Override
        public void onHalfClose() {
            if (!rejected) super.onHalfClose();
        }
    }
}
