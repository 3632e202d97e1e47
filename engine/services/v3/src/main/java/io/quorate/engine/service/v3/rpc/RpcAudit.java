package io.quorate.engine.service.v3.rpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.service.pipeline.AuditEvent;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.function.Supplier;

/** Describes the outcome of an RPC to the audit step of the pipeline. */
public final class RpcAudit {
    private RpcAudit() {}

    /**
     * Audits a call, or one request within a stream.
     *
     * @param response a message or a {@link StreamedResponse}; null if there is none
     */
    public static void record(
            RequestContext context,
            MethodDescriptor<?, ?> method,
            boolean isWrite,
            Status status,
            @Nullable Object response,
            Supplier<AuditTargets> targets) {
        context.audit(
                isWrite,
                isDenied(status),
                () -> {
                    // The call may have been rejected before it was authenticated.
                    context.identify();
                    return new AuditEvent(
                            "/" + method.getFullMethodName(),
                            targets.get(),
                            revision(response),
                            status.getCode().name(),
                            Objects.requireNonNullElse(status.getDescription(), ""));
                });
    }

    /** Returns whether a call failed authentication or authorization. */
    private static boolean isDenied(Status status) {
        return switch (status.getCode()) {
            case PERMISSION_DENIED, UNAUTHENTICATED -> true;
            default -> EtcdError.USER_EMPTY.message().equals(status.getDescription());
        };
    }

    private static long revision(@Nullable Object response) {
        if (response instanceof StreamedResponse streamed) return streamed.revision();
        if (!(response instanceof Message message)) return 0;
        FieldDescriptor headerField = message.getDescriptorForType().findFieldByName("header");
        return headerField != null && message.getField(headerField) instanceof ResponseHeader header
                ? header.getRevision()
                : 0;
    }
}
