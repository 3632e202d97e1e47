package io.quorate.engine.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.engine.calls.CallLimits;
import io.quorate.engine.calls.CallLimits.Asked;
import io.quorate.engine.calls.CallLimits.Use;
import io.quorate.engine.state.EtcdError;

import java.util.Optional;
import java.util.Set;

/**
 * Holds calls back that are over a limit, and refuses those that waited in vain. Renewals of
 * leases, locks and elections pass at any time, as do watches and all that operators do. It must be
 * inside of the {@link Callers}.
 */
final class LimitedCalls implements ServerInterceptor {
    private static final Set<String> LIMITED =
            Set.of(
                    KVGrpc.getRangeMethod().getFullMethodName(),
                    KVGrpc.getRangeStreamMethod().getFullMethodName(),
                    KVGrpc.getPutMethod().getFullMethodName(),
                    KVGrpc.getDeleteRangeMethod().getFullMethodName(),
                    KVGrpc.getTxnMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseGrantMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseTimeToLiveMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseLeasesMethod().getFullMethodName());

    /** In the words that etcd has for a member with too much to do. */
    private static final Status REFUSED =
            Status.RESOURCE_EXHAUSTED.withDescription(EtcdError.TOO_MANY_REQUESTS.text());

    private final CallLimits limits;
    private final Callers callers;

    LimitedCalls(CallLimits limits, Callers callers) {
        this.limits = limits;
        this.callers = callers;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!LIMITED.contains(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        Limited<Q, A> limited = new Limited<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(limited, headers)) {
            private Q request;

            @Override
            public void onMessage(Q message) {
                request = message;
                super.onMessage(message);
            }

            /** The work begins here, so a client that is slow to end its request holds no place. */
            @Override
            public void onHalfClose() {
                // The service itself answers a call that has no request, or more than one.
                if (request == null
                        || limited.ended
                        || limited.begin(limits.begin(new Request(request)))) {
                    super.onHalfClose();
                } else {
                    call.close(REFUSED, new Metadata());
                }
            }

            @Override
            public void onCancel() {
                limited.end();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                limited.end();
                super.onComplete();
            }
        };
    }

    /** What a call is measured by; its user is looked for when a limit wants to know it. */
    private final class Request implements Asked {
        private final MessageLite request;
        private String user;

        Request(Object request) {
            this.request = (MessageLite) request;
        }

        /** Empty too for a client that the service will turn away. */
        @Override
        public String user() {
            if (user == null) {
                try {
                    user = callers.current().user();
                } catch (RuntimeException unknown) {
                    user = "";
                }
            }
            return user;
        }

        @Override
        public boolean hasRole(String role) {
            return callers.auth().hasRole(user(), role);
        }

        @Override
        public boolean touches(byte[] prefix) {
            ByteString begin = ByteString.copyFrom(prefix);
            return Subjects.anyKey(request, (key, end) -> key.startsWith(begin));
        }

        @Override
        public long bytes() {
            return request.getSerializedSize();
        }

        /** Each lock and each election begins with a lease. */
        @Override
        public boolean goesFirst() {
            return request instanceof LeaseGrantRequest;
        }
    }

    /** A call whose answers count, and which ends once. */
    private static final class Limited<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private volatile Optional<Use> use = Optional.empty();
        private volatile boolean ended;

        Limited(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void sendMessage(A answer) {
            use.ifPresent(begun -> begun.answered(((MessageLite) answer).getSerializedSize()));
            super.sendMessage(answer);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            end();
            super.close(status, trailers);
        }

        /** Whether the limits have let it in. */
        boolean begin(Optional<Use> granted) {
            use = granted;
            if (ended) end();
            return granted.isPresent();
        }

        void end() {
            ended = true;
            use.ifPresent(Use::close);
        }
    }
}
