package io.quorate.engine.service.v3.interceptor;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.ClientInfo;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.audit.AuditRecord;

import org.jspecify.annotations.Nullable;

import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Writes an audit record when a call completes. Must run inside {@link AuthInterceptor}. */
public final class AuditInterceptor implements ServerInterceptor {
    private final AuditTrail trail;
    private final AuthInterceptor authenticator;
    private final InstantSource clock;

    public AuditInterceptor(AuditTrail trail, AuthInterceptor authenticator, InstantSource clock) {
        this.trail = trail;
        this.authenticator = authenticator;
        this.clock = clock;
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        AuditedCall<ReqT, RespT> auditedCall = new AuditedCall<>(call, Context.current());
        Context context = Context.current().withValue(AuditContext.KEY, auditedCall.auditContext);
        return new SimpleForwardingServerCallListener<>(
                Contexts.interceptCall(context, auditedCall, headers, next)) {
            @Override
            public void onMessage(ReqT message) {
                if (auditedCall.request == null) auditedCall.request = message;
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                auditedCall.auditCompletion(Status.CANCELLED);
                super.onCancel();
            }
        };
    }

    /** Returns whether a call failed authentication or authorization. */
    private static boolean isDenied(Status status) {
        return switch (status.getCode()) {
            case PERMISSION_DENIED, UNAUTHENTICATED -> true;
            default -> EtcdError.USER_EMPTY.message().equals(status.getDescription());
        };
    }

    /** A call that is audited once, with its first request message. */
    private final class AuditedCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
        final AuditContext auditContext = new AuditContext(this::audit);
        private final Context context;
        private final AtomicBoolean completed = new AtomicBoolean();
        volatile @Nullable ReqT request;
        private volatile @Nullable RespT response;

        AuditedCall(ServerCall<ReqT, RespT> call, Context context) {
            super(call);
            this.context = context;
        }

        @Override
        public void sendMessage(RespT message) {
            if (getMethodDescriptor().getType().serverSendsOneMessage()) response = message;
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            auditCompletion(status);
            super.close(status, trailers);
        }

        void auditCompletion(Status status) {
            if (completed.compareAndSet(false, true)) audit(request, status);
        }

        /**
         * Writes an audit record.
         *
         * @param message the request; null if the call ended before it arrived
         */
        private void audit(@Nullable Object message, Status status) {
            String method = getMethodDescriptor().getFullMethodName();
            if (!trail.shouldAudit(RequestInspector.isWrite(method, message), isDenied(status))) {
                return;
            }
            AuditTargets targets = RequestInspector.targets(message);
            if (response instanceof LeaseGrantResponse leaseGrantResponse) {
                targets =
                        new AuditTargets()
                                .add("lease", Long.toHexString(leaseGrantResponse.getID()));
            } else if (response instanceof MemberAddResponse memberAddResponse) {
                targets.add("member", Long.toHexString(memberAddResponse.getMember().getID()));
            }
            Attributes attributes = getAttributes();
            ClientInfo client =
                    ClientInfo.of(
                            attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                            attributes.get(ConnectionAttributes.CERTIFICATES));
            String error = status.getDescription();
            trail.add(
                    new AuditRecord(
                            clock.instant().truncatedTo(ChronoUnit.MILLIS),
                            user(),
                            client.certificate(),
                            client.address(),
                            "/" + method,
                            targets.targets(),
                            targets.omittedCount(),
                            responseRevision(),
                            status.getCode().name(),
                            error == null ? "" : AuditTargets.truncate(error)));
        }

        /**
         * Returns the user name, resolving it here if the call was rejected before the service did
         * so.
         */
        private String user() {
            String recordedUser = auditContext.user();
            if (recordedUser != null) return recordedUser;
            try {
                return context.call(() -> authenticator.currentCaller().user());
            } catch (Exception e) {
                return "";
            }
        }

        private long responseRevision() {
            if (response instanceof StreamedResponse streamed) return streamed.revision();
            if (!(response instanceof Message message)) return 0;
            FieldDescriptor headerField = message.getDescriptorForType().findFieldByName("header");
            return headerField != null
                            && message.getField(headerField)
                                    instanceof ResponseHeader responseHeader
                    ? responseHeader.getRevision()
                    : 0;
        }
    }
}
