package io.quorate.engine.service.v3.rpc;

import com.google.protobuf.MessageLite;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.tracing.RequestTrace;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One call in the pipeline: the only wrapper between a transport and a handler. It checks the
 * preconditions when the call starts. When the call ends, it records the outcome exactly once, in
 * the audit log, the metrics and the trace.
 *
 * <p>A call that fails a precondition is counted and traced, but neither rate-limited nor audited.
 */
final class GrpcCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
    private final GrpcPipeline server;
    private final Rpc<ReqT, RespT> rpc;
    private final RpcMetrics metrics;
    private final RequestContext context;
    private final Context grpcContext = Context.current();
    private final long startNanos;
    private final boolean isUnary;
    private final boolean onLearner;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** The first request. A stream retains it only for its audit record. */
    private volatile @Nullable ReqT request;

    /** The response of a unary call. */
    private volatile @Nullable RespT response;

    /** Written only by the listener's callbacks, before they close the call. */
    private boolean failedPrecondition;

    GrpcCall(
            GrpcPipeline server,
            Rpc<ReqT, RespT> rpc,
            RpcMetrics metrics,
            ServerCall<ReqT, RespT> call,
            Metadata headers) {
        super(call);
        this.server = server;
        this.rpc = rpc;
        this.metrics = metrics;
        this.startNanos = server.slowRequests().nanoTime();
        this.isUnary = rpc.method.getType() == MethodDescriptor.MethodType.UNARY;
        this.onLearner = server.preconditions().isLearner();
        RequestTrace trace =
                server.tracer().isEmpty()
                        ? null
                        : OperationSpans.startCall(
                                server.tracer().get(), call, headers, rpc.isLongLived);
        Attributes connection = call.getAttributes();
        // The gRPC context reflects a cancellation or a deadline immediately, whereas with some
        // servers the call reflects it only once its thread is idle.
        this.context =
                server.pipeline()
                        .begin(
                                connection,
                                Credentials.of(headers, connection),
                                () -> grpcContext.isCancelled() || call.isCancelled(),
                                trace);
    }

    /** Starts the handler if the preconditions hold, and returns the listener for the transport. */
    Listener<ReqT> start(Route.Starter<ReqT, RespT> handler, Metadata headers) {
        metrics.started.increment();
        EtcdError error = server.preconditions().check(isUnary, headers);
        boolean isSubscription = !isUnary && LeaderMonitor.isSubscription(rpc.method);
        boolean requiresLeader = !isUnary && Preconditions.requiresLeader(headers);
        if (requiresLeader) context.requireLeader();
        if ((isSubscription || error == EtcdError.NO_LEADER)
                && server.leaderMonitor().isRefusingClients()) {
            error = isUnary ? EtcdError.REFUSED : EtcdError.OUT_OF_SPACE;
        }
        if (error == null && onLearner && rpc.servedByLearner == null) {
            error = EtcdError.NOT_SUPPORTED_FOR_LEARNER;
        }
        if (error != null) {
            failPrecondition(error);
            return new Events(new Listener<>() {});
        }
        try {
            return new Events(
                    isSubscription || requiresLeader
                            ? server.leaderMonitor()
                                    .start(
                                            this,
                                            requiresLeader,
                                            call -> handler.start(call, headers, context))
                            : handler.start(this, headers, context));
        } catch (RuntimeException | Error e) {
            // A call that fails to start gets no callback.
            end(Status.fromThrowable(e));
            throw e;
        }
    }

    private void failPrecondition(EtcdError error) {
        failedPrecondition = true;
        close(LeaderMonitor.closeStatus(rpc.method, error), new Metadata());
    }

    @Override
    public void sendMessage(RespT message) {
        if (isUnary) response = message;
        int bytes = StreamedResponse.sizeOf(message);
        if (rpc.isRateLimited()) context.chargeResponse(bytes);
        metrics.sentBytes.add(bytes);
        try {
            super.sendMessage(message);
        } catch (RuntimeException e) {
            metrics.countStreamFailure("send");
            throw e;
        }
        metrics.sent.increment();
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (isUnary) {
            server.slowRequests().logIfSlow(this, elapsedNanos(), status, request, response);
        }
        end(status);
        super.close(status, trailers);
    }

    private long elapsedNanos() {
        return server.slowRequests().nanoTime() - startNanos;
    }

    private boolean end(Status status) {
        return end(status, status, status);
    }

    /**
     * Records the outcome, and returns false if that has already happened. The statuses differ only
     * if the transport has ended the call, which each record reports by its own convention.
     */
    private boolean end(Status audited, Status counted, Status traced) {
        if (!ended.compareAndSet(false, true)) return false;
        context.close();
        ReqT firstRequest = request;
        RespT onlyResponse = response;
        // A slow client may keep the call open for long, and the response is no longer charged.
        response = null;
        if (server.pipeline().isAuditing() && !failedPrecondition) {
            RpcAudit.record(
                    context,
                    rpc.method,
                    rpc.isWrite(firstRequest),
                    audited,
                    onlyResponse,
                    () -> rpc.targets(firstRequest, onlyResponse));
        }

        metrics.countCompletion(counted, elapsedNanos());

        RequestTrace trace = context.trace();
        if (trace != null) trace.end(traced);
        return true;
    }

    /** Receives the events of the transport, and passes them on to the handler. */
    private final class Events extends SimpleForwardingServerCallListener<ReqT> {
        Events(Listener<ReqT> handler) {
            super(handler);
        }

        @Override
        public void onMessage(ReqT message) {
            RequestTrace trace = context.trace();
            if (trace != null) {
                trace.startOperation(parent ->
                        OperationSpans.start(parent, rpc.method.getFullMethodName(), message));
            }
            metrics.received.increment();
            metrics.receivedBytes.add(((MessageLite) message).getSerializedSize());
            if (failedPrecondition) return;
            if (request == null && (isUnary || server.pipeline().isAuditing())) request = message;
            if (onLearner && !Objects.requireNonNull(rpc.servedByLearner).test(message)) {
                failPrecondition(EtcdError.NOT_SUPPORTED_FOR_LEARNER);
            } else {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!failedPrecondition) super.onHalfClose();
        }

        @Override
        public void onCancel() {
            // The cause is a failure of the transport, or else the client has cancelled the call.
            Status cause =
                    Context.current().cancellationCause() instanceof StatusRuntimeException failure
                            ? failure.getStatus()
                            : Status.CANCELLED;
            if (cause.getCode() != Status.Code.CANCELLED) metrics.countStreamFailure("receive");
            Deadline deadline = grpcContext.getDeadline();
            boolean expired = deadline != null && deadline.isExpired();
            end(Status.CANCELLED, cause, expired ? Status.DEADLINE_EXCEEDED : Status.CANCELLED);
            super.onCancel();
        }

        @Override
        public void onComplete() {
            // If the handler did not close the call, the transport did, because a request was
            // unreadable or a callback threw.
            if (end(Status.INTERNAL, Status.INTERNAL, Status.UNKNOWN)) {
                metrics.countStreamFailure("receive");
            }
            super.onComplete();
        }
    }
}
