package io.quorate.engine.grpc;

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
import io.quorate.api.grpc.GrpcPeer;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.calls.AuditTrail;
import io.quorate.engine.calls.Client;
import io.quorate.engine.calls.Targets;
import io.quorate.engine.state.EtcdError;
import io.quorate.spi.audit.AuditRecord;

import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tells the audit log of calls when they end. It must be inside of the {@link Callers}. */
final class AuditedCalls implements ServerInterceptor {
    private final AuditTrail trail;
    private final Callers callers;
    private final InstantSource clock;

    AuditedCalls(AuditTrail trail, Callers callers, InstantSource clock) {
        this.trail = trail;
        this.callers = callers;
        this.clock = clock;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Audited<Q, A> audited = new Audited<>(call, Context.current());
        Context context = Context.current().withValue(CallNotes.KEY, audited.notes);
        return new SimpleForwardingServerCallListener<>(
                Contexts.interceptCall(context, audited, headers, next)) {
            @Override
            public void onMessage(Q message) {
                if (audited.request == null) audited.request = message;
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                audited.ended(Status.CANCELLED);
                super.onCancel();
            }
        };
    }

    /** Whether a call failed because of who made it. */
    private static boolean isRefusal(Status status) {
        return switch (status.getCode()) {
            case PERMISSION_DENIED, UNAUTHENTICATED -> true;
            default -> EtcdError.USER_EMPTY.text().equals(status.getDescription());
        };
    }

    /** A call that is told once, with its first request. */
    private final class Audited<Q, A> extends SimpleForwardingServerCall<Q, A> {
        final CallNotes notes = new CallNotes(this::tell);
        private final Context context;
        private final AtomicBoolean ended = new AtomicBoolean();
        volatile Q request;
        private volatile A answer;

        Audited(ServerCall<Q, A> call, Context context) {
            super(call);
            this.context = context;
        }

        @Override
        public void sendMessage(A message) {
            if (getMethodDescriptor().getType().serverSendsOneMessage()) answer = message;
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            ended(status);
            super.close(status, trailers);
        }

        void ended(Status status) {
            if (ended.compareAndSet(false, true)) tell(request, status);
        }

        /**
         * @param asked null for a call that ended before its request came
         */
        private void tell(Object asked, Status status) {
            String method = getMethodDescriptor().getFullMethodName();
            if (!trail.wants(Subjects.changes(method, asked), isRefusal(status))) return;
            Targets targets = Subjects.of(asked);
            if (answer instanceof LeaseGrantResponse lease) {
                targets = new Targets().add("lease", Long.toHexString(lease.getID()));
            } else if (answer instanceof MemberAddResponse added) {
                targets.add("member", Long.toHexString(added.getMember().getID()));
            }
            Attributes attributes = getAttributes();
            Client client =
                    Client.of(
                            attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                            attributes.get(GrpcPeer.CERTIFICATES));
            String error = status.getDescription();
            trail.add(
                    new AuditRecord(
                            clock.instant().truncatedTo(ChronoUnit.MILLIS),
                            user(),
                            client.certificate(),
                            client.address(),
                            "/" + method,
                            targets.list(),
                            targets.further(),
                            revision(),
                            status.getCode().name(),
                            error == null ? "" : Targets.cut(error)));
        }

        /** Some calls are refused before their service asks for it. */
        private String user() {
            String known = notes.userOrNull();
            if (known != null) return known;
            try {
                return context.call(() -> callers.current().user());
            } catch (Exception unknown) {
                return "";
            }
        }

        private long revision() {
            if (!(answer instanceof Message message)) return 0;
            FieldDescriptor header = message.getDescriptorForType().findFieldByName("header");
            return header != null && message.getField(header) instanceof ResponseHeader found
                    ? found.getRevision()
                    : 0;
        }
    }
}
