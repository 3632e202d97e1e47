package io.quorate.engine.service.v3.interceptor;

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
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestLimiter.Permit;
import io.quorate.engine.service.policy.RequestLimiter.RequestInfo;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.Set;

/**
 * Applies the rate limits to KV and lease requests. Lease renewals, locks, elections, watches and
 * administrative requests are exempt. Must run inside {@link AuthInterceptor}.
 */
public final class RateLimitInterceptor implements ServerInterceptor {
    private static final Set<String> LIMITED_METHODS =
            Set.of(
                    KVGrpc.getRangeMethod().getFullMethodName(),
                    KVGrpc.getRangeStreamMethod().getFullMethodName(),
                    KVGrpc.getPutMethod().getFullMethodName(),
                    KVGrpc.getDeleteRangeMethod().getFullMethodName(),
                    KVGrpc.getTxnMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseGrantMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseTimeToLiveMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseLeasesMethod().getFullMethodName());

    /** Uses the message that etcd returns when it is overloaded. */
    private static final Status TOO_MANY_REQUESTS =
            Status.RESOURCE_EXHAUSTED.withDescription(EtcdError.TOO_MANY_REQUESTS.message());

    private final RequestLimiter limiter;
    private final AuthInterceptor authenticator;

    public RateLimitInterceptor(RequestLimiter limiter, AuthInterceptor authenticator) {
        this.limiter = limiter;
        this.authenticator = authenticator;
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        if (!LIMITED_METHODS.contains(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        LimitedCall<ReqT, RespT> limitedCall = new LimitedCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(limitedCall, headers)) {
            private @Nullable ReqT request;

            @Override
            public void onMessage(ReqT message) {
                request = message;
                super.onMessage(message);
            }

            /**
             * Admits the request here, where processing starts, so that a client that is slow to
             * half-close does not hold a concurrency slot.
             */
            @Override
            public void onHalfClose() {
                // The service itself rejects a call with no request or more than one.
                if (request == null
                        || limitedCall.ended
                        || limitedCall.storePermit(limiter.acquire(new GrpcRequestInfo(request)))) {
                    super.onHalfClose();
                } else {
                    call.close(TOO_MANY_REQUESTS, new Metadata());
                }
            }

            @Override
            public void onCancel() {
                limitedCall.markEndedAndReleasePermit();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                limitedCall.markEndedAndReleasePermit();
                super.onComplete();
            }
        };
    }

    /** Describes a request to the limiter. The user is resolved lazily. */
    private final class GrpcRequestInfo implements RequestInfo {
        private final MessageLite request;
        private @Nullable Caller caller;

        GrpcRequestInfo(Object request) {
            this.request = (MessageLite) request;
        }

        /**
         * Returns the caller, which is anonymous if its credentials are invalid. The service
         * rejects them later.
         */
        private Caller caller() {
            if (caller == null) {
                try {
                    caller = authenticator.currentCaller();
                } catch (RuntimeException e) {
                    caller = Caller.ANONYMOUS;
                }
            }
            return caller;
        }

        @Override
        public String user() {
            return caller().user();
        }

        @Override
        public boolean hasRole(String role) {
            return authenticator.authState().rolesOf(caller()).contains(role);
        }

        @Override
        public boolean touchesPrefix(byte[] prefix) {
            ByteString prefixBytes = ByteString.copyFrom(prefix);
            return RequestInspector.anyKeyMatches(
                    request, (key, end) -> key.startsWith(prefixBytes));
        }

        @Override
        public long bytes() {
            return request.getSerializedSize();
        }

        /** Lease grants have priority, because every lock and election starts with one. */
        @Override
        public boolean hasPriority() {
            return request instanceof LeaseGrantRequest;
        }
    }

    /** A call that charges its responses to the limiter and releases its permit on completion. */
    private static final class LimitedCall<ReqT, RespT>
            extends SimpleForwardingServerCall<ReqT, RespT> {
        private volatile Optional<Permit> permit = Optional.empty();
        private volatile boolean ended;

        LimitedCall(ServerCall<ReqT, RespT> call) {
            super(call);
        }

        @Override
        public void sendMessage(RespT response) {
            permit.ifPresent(
                    acquired -> acquired.recordResponse(StreamedResponse.sizeOf(response)));
            super.sendMessage(response);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            markEndedAndReleasePermit();
            super.close(status, trailers);
        }

        /** Stores the permit and returns whether the request was admitted. */
        boolean storePermit(Optional<Permit> acquiredPermit) {
            permit = acquiredPermit;
            if (ended) markEndedAndReleasePermit();
            return acquiredPermit.isPresent();
        }

        void markEndedAndReleasePermit() {
            ended = true;
            permit.ifPresent(Permit::close);
        }
    }
}
