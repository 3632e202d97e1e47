package io.quorate.api.gateway;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * The JSON form of gRPC services, by the paths and with the answers of etcd's gateway: {@code POST
 * /v3/kv/put}. Services are called in the process, with their interceptors, so a call is open by
 * JSON exactly when it is open by gRPC. Thread-safe.
 */
public final class Gateway implements HttpCalls {
    private static final String ROOT = "/v3";
    private static final String PREFIX = "/v3/";

    /** What {@code /v3} was called in etcd 3.3, and is still (GW-02). */
    private static final String OLD_PREFIX = "/v3beta/";

    /** They are answered when others have gone, which may take days. */
    private static final Set<String> WAITING =
            Set.of(
                    LockGrpc.getLockMethod().getFullMethodName(),
                    ElectionGrpc.getCampaignMethod().getFullMethodName());

    private static final Status LATE =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

    /** By what follows {@code /v3} in the path. */
    private final Map<String, Endpoint<?, ?>> endpoints = new HashMap<>();

    private final Predicate<HttpRequest> misleading;
    private final Executor executor;
    private final ScheduledExecutorService timer = timer();

    /**
     * @param services with their interceptors applied; those that have no paths are passed over
     * @param requestBytesMax the largest request, as gRPC counts it
     * @param misleading whether the certificate of a request's client names a user whom the call
     *     would not be made for; such a request is refused (GW-14)
     */
    public Gateway(
            Collection<ServerServiceDefinition> services,
            int requestBytesMax,
            Predicate<HttpRequest> misleading) {
        this.misleading = misleading;
        ThreadFactory threads = Thread.ofVirtual().name("json-", 0).factory();
        this.executor = task -> threads.newThread(task).start();
        Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methods.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
        Paths.CALLS.forEach((path, known) -> {
            ServerMethodDefinition<?, ?> method = methods.get(known.getFullMethodName());
            if (method != null) {
                endpoints.put(path, new Endpoint<>(method, known, requestBytesMax));
            }
        });
    }

    /** Its thread is there only while a call has a deadline, so nobody has to end it. */
    private static ScheduledExecutorService timer() {
        var timer =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("json-timer").factory());
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /** The paths of the API, and gRPC's full name of the call behind each. */
    public static Map<String, String> paths() {
        Map<String, String> paths = new TreeMap<>();
        Paths.CALLS.forEach((path, call) -> paths.put(ROOT + path, call.getFullMethodName()));
        return paths;
    }

    @Override
    public boolean serves(HttpRequest request) {
        String path = request.path();
        return path.startsWith(PREFIX) || path.startsWith(OLD_PREFIX) || path.equals(ROOT);
    }

    @Override
    public HttpCall open(HttpRequest request, HttpReply reply) {
        String path = request.path();
        if (path.startsWith(OLD_PREFIX)) {
            path = PREFIX + path.substring(OLD_PREFIX.length());
        }
        if (misleading.test(request)) {
            return HttpCall.answered(() -> Replies.misleading(reply));
        }
        String clean = path.equals(ROOT) ? PREFIX : Replies.clean(path);
        if (!clean.equals(path)) {
            return HttpCall.answered(() -> Replies.redirect(clean, request, reply));
        }
        Endpoint<?, ?> endpoint = endpoints.get(path.substring(ROOT.length()));
        return WebSocketHead.isIn(request)
                ? webSocket(endpoint, request, reply)
                : call(endpoint, request, reply);
    }

    /**
     * @param endpoint null for none, which is told over the websocket
     */
    private HttpCall webSocket(Endpoint<?, ?> endpoint, HttpRequest request, HttpReply reply) {
        if (!WebSocketHead.isWellFormed(request)) {
            return HttpCall.answered(() -> Replies.noWebSocket(reply));
        }
        boolean streams = endpoint != null && !endpoint.type().clientSendsOneMessage();
        return new WebSocket(request, reply, streams, (post, lines) -> call(endpoint, post, lines));
    }

    private HttpCall call(Endpoint<?, ?> endpoint, HttpRequest request, HttpReply reply) {
        if (endpoint == null) {
            return refusal(Status.NOT_FOUND, "Not Found", reply);
        }
        if (!request.method().equals("POST")) {
            return refusal(Status.UNIMPLEMENTED, "Method Not Allowed", reply);
        }
        try {
            return call(endpoint, request, reply, request.timeoutNanos());
        } catch (IllegalArgumentException e) {
            String timeout = request.header("grpc-timeout");
            return refusal(Status.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout, reply);
        }
    }

    private static HttpCall refusal(Status status, String why, HttpReply reply) {
        return HttpCall.answered(() -> Replies.refuse(reply, status.withDescription(why)));
    }

    private <Q, A> HttpCall call(
            Endpoint<Q, A> endpoint, HttpRequest request, HttpReply reply, OptionalLong timeout) {
        Context.CancellableContext context =
                timeout.isEmpty()
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(
                                Deadline.after(timeout.getAsLong(), TimeUnit.NANOSECONDS), timer);
        MethodDescriptor<Q, A> method = endpoint.method().getMethodDescriptor();
        JsonCall call;
        if (method.getType() == MethodDescriptor.MethodType.UNARY) {
            boolean waits = WAITING.contains(method.getFullMethodName());
            call =
                    new UnaryCall<>(
                            endpoint, request, reply, context, waits ? executor : Runnable::run);
        } else {
            call = new StreamCall<>(endpoint, request, reply, context, executor).start();
        }
        if (timeout.isPresent()) {
            context.addListener(
                    done -> {
                        if (done.cancellationCause() instanceof TimeoutException) {
                            call.cancel(LATE);
                        }
                    },
                    executor);
        }
        return call;
    }
}
