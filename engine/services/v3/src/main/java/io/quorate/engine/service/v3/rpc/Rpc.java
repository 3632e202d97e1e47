package io.quorate.engine.service.v3.rpc;

import com.google.protobuf.MessageLite;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Declares how the pipeline treats one gRPC method. The last call of a declaration attaches the
 * handler:
 *
 * <pre>{@code
 * Rpc.of(LeaseGrpc.getLeaseTimeToLiveMethod())
 *         .access(Access.USER)
 *         .rateLimited()
 *         .readOnly()
 *         .audit((request, targets) -> targets.addLease(request.getID()))
 *         .largeUnary(this::timeToLive)
 * }</pre>
 *
 * <p>The defaults are the strictest: only root may call the method, learners reject it, and every
 * call is audited as a write. The audit record has only the declared targets, so a new field cannot
 * leak a value or a password into it.
 *
 * <p>Not thread-safe. A declaration must not change once it has a handler.
 */
public final class Rpc<ReqT, RespT> {
    /** Uses the message that etcd returns when it is overloaded. */
    private static final Status TOO_MANY_REQUESTS =
            Status.RESOURCE_EXHAUSTED.withDescription(EtcdError.TOO_MANY_REQUESTS.message());

    /**
     * Returns the response to a request, or throws. Runs on the call's own thread, and may block.
     */
    public interface Handler<T, R> {
        R handle(T request, RequestContext context);
    }

    /** Starts sending the responses to a request. May throw only before it has closed the call. */
    public interface StreamHandler<T, RespT> {
        void handle(T request, ServerCallStreamObserver<RespT> responses, RequestContext context);
    }

    final MethodDescriptor<ReqT, RespT> method;

    /** Null if learners reject the method, regardless of the request. */
    @Nullable Predicate<ReqT> servedByLearner;

    boolean isLongLived;

    private Access access = Access.ROOT_LINEARIZABLE;
    private @Nullable BiPredicate<ReqT, byte[]> touchesPrefix;
    private boolean hasPriority;
    private Predicate<ReqT> isExempt = _ -> false;
    private boolean isReadOnly;
    private Predicate<ReqT> isReadOnlyRequest = _ -> false;
    private BiConsumer<ReqT, AuditTargets> requestTargets = (_, _) -> {};
    private @Nullable BiConsumer<RespT, AuditTargets> responseTargets;
    private Function<RuntimeException, Status> toStatus = GrpcStatuses::status;

    private Rpc(MethodDescriptor<ReqT, RespT> method) {
        this.method = method;
        this.isLongLived = method.getType() != MethodDescriptor.MethodType.UNARY;
    }

    /** Starts the declaration of a method. */
    public static <ReqT, RespT> Rpc<ReqT, RespT> of(MethodDescriptor<ReqT, RespT> method) {
        return new Rpc<>(method);
    }

    /** Sets who may call the method. The default is {@link Access#ROOT_LINEARIZABLE}. */
    public Rpc<ReqT, RespT> access(Access level) {
        access = level;
        return this;
    }

    /** Applies the user, role and global rate limits to a method that has no keys. */
    public Rpc<ReqT, RespT> rateLimited() {
        return rateLimited((_, _) -> false);
    }

    /**
     * Applies all rate limits.
     *
     * @param hasKeyWithPrefix whether a request has a key or a range start with a given prefix
     */
    public Rpc<ReqT, RespT> rateLimited(BiPredicate<ReqT, byte[]> hasKeyWithPrefix) {
        touchesPrefix = hasKeyWithPrefix;
        return this;
    }

    /** Exempts some requests of a rate-limited method from all limits. */
    public Rpc<ReqT, RespT> exemptIf(Predicate<ReqT> condition) {
        isExempt = condition;
        return this;
    }

    /** Exempts a rate-limited method from the global limit. */
    public Rpc<ReqT, RespT> withPriority() {
        hasPriority = true;
        return this;
    }

    /**
     * Declares that the method changes nothing. It is audited only if denied, or if all calls are.
     */
    public Rpc<ReqT, RespT> readOnly() {
        isReadOnly = true;
        return this;
    }

    /** Like {@link #readOnly}, for some requests. */
    public Rpc<ReqT, RespT> readOnlyIf(Predicate<ReqT> condition) {
        isReadOnlyRequest = condition;
        return this;
    }

    /** Names the objects that a request refers to. A stream is audited with its first request. */
    public Rpc<ReqT, RespT> audit(BiConsumer<ReqT, AuditTargets> targets) {
        requestTargets = targets;
        return this;
    }

    /**
     * Takes the audit targets of a {@link #unary} method from its response instead, if there is
     * one.
     */
    public Rpc<ReqT, RespT> auditResponse(BiConsumer<RespT, AuditTargets> targets) {
        responseTargets = targets;
        return this;
    }

    /** Lets a learner serve the requests that need no leader. */
    public Rpc<ReqT, RespT> servedByLearnerIf(Predicate<ReqT> condition) {
        servedByLearner = condition;
        return this;
    }

    /** Declares that a unary method waits for other clients, so that it is traced like a stream. */
    public Rpc<ReqT, RespT> longLived() {
        isLongLived = true;
        return this;
    }

    /** Replaces {@link GrpcStatuses#status(Throwable)} as the mapping of failures. */
    public Rpc<ReqT, RespT> mapErrors(Function<RuntimeException, Status> mapping) {
        toStatus = mapping;
        return this;
    }

    /** Attaches the handler of a unary method. */
    public Route<ReqT, RespT> unary(Handler<ReqT, RespT> handler) {
        return unary(Function.identity(), handler);
    }

    /**
     * Attaches the validator and the handler of a unary method.
     *
     * @param validator turns a request into the handler's input, or throws. As in etcd, it runs
     *     before the access check
     */
    public <T> Route<ReqT, RespT> unary(Function<ReqT, T> validator, Handler<T, RespT> handler) {
        return unary(validator, handler, (response, observer) -> observer.onNext(response));
    }

    /** Like {@link #unary(Handler)}, for a response that may be of any size. */
    public Route<ReqT, RespT> largeUnary(Handler<ReqT, StreamedResponse> handler) {
        return largeUnary(Function.identity(), handler);
    }

    /** Like {@link #largeUnary(Handler)}, with a validator. */
    public <T> Route<ReqT, RespT> largeUnary(
            Function<ReqT, T> validator, Handler<T, StreamedResponse> handler) {
        return unary(validator, handler, StreamedResponse::sendTo);
    }

    /**
     * The response is sent from the call's own thread, never from the thread that completes a
     * future: sending may block on a slow client, and futures are completed by the apply thread,
     * which all clients depend on.
     */
    private <T, R> Route<ReqT, RespT> unary(
            Function<ReqT, T> validator,
            Handler<T, R> handler,
            BiConsumer<R, StreamObserver<RespT>> send) {
        return new Route<>(
                this,
                (call, headers, context) ->
                        ServerCalls.<ReqT, RespT>asyncUnaryCall(
                                        (request, observer) -> {
                                            var responses = ignoreCancellation(observer);
                                            try {
                                                T valid = accept(request, validator, context);
                                                complete(
                                                        handler.handle(valid, context),
                                                        responses,
                                                        send);
                                            } catch (RuntimeException failure) {
                                                observer.onError(
                                                        toStatus.apply(failure)
                                                                .asRuntimeException());
                                            }
                                        })
                                .startCall(call, headers));
    }

    private <R> void complete(
            R response, StreamObserver<RespT> observer, BiConsumer<R, StreamObserver<RespT>> send) {
        SendBatch.run(() -> {
            send.accept(response, observer);
            observer.onCompleted();
        });
    }

    /** Attaches the validator and the handler of a method with a stream of responses. */
    public <T> Route<ReqT, RespT> serverStreaming(
            Function<ReqT, T> validator, StreamHandler<T, RespT> handler) {
        return new Route<>(
                this,
                (call, headers, context) ->
                        ServerCalls.<ReqT, RespT>asyncServerStreamingCall(
                                        (request, observer) -> {
                                            var responses = ignoreCancellation(observer);
                                            try {
                                                handler.handle(
                                                        accept(request, validator, context),
                                                        responses,
                                                        context);
                                            } catch (RuntimeException failure) {
                                                observer.onError(
                                                        toStatus.apply(failure)
                                                                .asRuntimeException());
                                            }
                                        })
                                .startCall(call, headers));
    }

    /**
     * Attaches the handler of a method with a stream of requests. Access is checked only when the
     * stream starts.
     *
     * @throws IllegalStateException if the method is rate-limited
     */
    public Route<ReqT, RespT> bidiStreaming(Route.Starter<ReqT, RespT> handler) {
        if (isRateLimited()) {
            throw new IllegalStateException("a stream of requests cannot be rate-limited");
        }
        return new Route<>(
                this,
                (call, headers, context) -> {
                    try {
                        context.require(access);
                    } catch (RuntimeException failure) {
                        call.close(toStatus.apply(failure), new Metadata());
                        return new ServerCall.Listener<>() {};
                    }
                    return handler.start(call, headers, context);
                });
    }

    /**
     * Runs the steps that precede a handler, and returns its input. They run once the client has
     * half-closed, so that a slow client does not hold a concurrency slot.
     */
    private <T> T accept(ReqT request, Function<ReqT, T> validator, RequestContext context) {
        if (isRateLimited()
                && !isExempt.test(request)
                && !context.tryPassRateLimits(() -> cost(request))) {
            throw TOO_MANY_REQUESTS.asRuntimeException();
        }
        T valid = validator.apply(request);
        context.require(access);
        return valid;
    }

    private RequestLimiter.Cost cost(ReqT request) {
        BiPredicate<ReqT, byte[]> hasKeyWithPrefix = Objects.requireNonNull(touchesPrefix);
        return new RequestLimiter.Cost(
                ((MessageLite) request).getSerializedSize(),
                prefix -> hasKeyWithPrefix.test(request, prefix),
                hasPriority);
    }

    boolean isRateLimited() {
        return touchesPrefix != null;
    }

    /** Without a cancellation handler, responding to a cancelled call would throw. */
    private static <RespT> ServerCallStreamObserver<RespT> ignoreCancellation(
            StreamObserver<RespT> observer) {
        var responses = (ServerCallStreamObserver<RespT>) observer;
        responses.setOnCancelHandler(() -> {});
        return responses;
    }

    /**
     * Returns whether a call modifies state, or would if it succeeded.
     *
     * @param request null if the call ended before the request arrived
     */
    boolean isWrite(@Nullable ReqT request) {
        return !isReadOnly && (request == null || !isReadOnlyRequest.test(request));
    }

    /** Returns the audit targets of a call. Either message is null if there was none. */
    AuditTargets targets(@Nullable ReqT request, @Nullable RespT response) {
        var targets = new AuditTargets();
        if (response != null && responseTargets != null) responseTargets.accept(response, targets);
        else if (request != null) requestTargets.accept(request, targets);
        return targets;
    }
}
