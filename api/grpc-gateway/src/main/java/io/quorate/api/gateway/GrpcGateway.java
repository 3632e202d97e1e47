package io.quorate.api.gateway;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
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
public final class GrpcGateway implements HttpHandler {
    private static final String ROOT = "/v3";
    private static final String PREFIX = "/v3/";

    /** What {@code /v3} was called in etcd 3.3, and is still (GW-02). */
    private static final String BETA_PREFIX = "/v3beta/";

    /** They are answered when others have gone, which may take days. */
    private static final Set<String> BLOCKING_METHODS =
            Set.of(
                    LockGrpc.getLockMethod().getFullMethodName(),
                    ElectionGrpc.getCampaignMethod().getFullMethodName());

    private static final Status DEADLINE_EXCEEDED =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

    /** By what follows {@code /v3} in the path. */
    private final Map<String, GatewayMethod<?, ?>> methodsByPath = new HashMap<>();

    private final Predicate<HttpRequest> hasIgnoredCommonName;
    private final Executor executor;
    private final ScheduledExecutorService timer = createTimer();

    /**
     * @param services with their interceptors applied; those that have no paths are passed over
     * @param maxRequestBytes the largest request, as gRPC counts it
     * @param hasIgnoredCommonName whether the certificate of a request's client names a user whom
     *     the call would not be made for; such a request is refused (GW-14)
     */
    public GrpcGateway(
            Collection<ServerServiceDefinition> services,
            int maxRequestBytes,
            Predicate<HttpRequest> hasIgnoredCommonName) {
        this.hasIgnoredCommonName = hasIgnoredCommonName;
        ThreadFactory threadFactory = Thread.ofVirtual().name("json-", 0).factory();
        this.executor = task -> threadFactory.newThread(task).start();
        Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methods.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
        GatewayRoutes.METHODS.forEach((path, generated) -> {
            ServerMethodDefinition<?, ?> method = methods.get(generated.getFullMethodName());
            if (method != null) {
                methodsByPath.put(path, new GatewayMethod<>(method, generated, maxRequestBytes));
            }
        });
    }

    /** Its thread is there only while a call has a deadline, so nobody has to end it. */
    private static ScheduledExecutorService createTimer() {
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
        GatewayRoutes.METHODS.forEach(
                (path, call) -> paths.put(ROOT + path, call.getFullMethodName()));
        return paths;
    }

    @Override
    public boolean canHandle(HttpRequest request) {
        String path = request.path();
        return path.startsWith(PREFIX) || path.startsWith(BETA_PREFIX) || path.equals(ROOT);
    }

    @Override
    public HttpRequestListener open(HttpRequest request, HttpResponseWriter responseWriter) {
        String path = request.path();
        if (path.startsWith(BETA_PREFIX)) {
            path = PREFIX + path.substring(BETA_PREFIX.length());
        }
        if (hasIgnoredCommonName.test(request)) {
            return HttpRequestListener.discardingBody(
                    () -> GatewayResponses.rejectCommonName(responseWriter));
        }
        String cleanPath = path.equals(ROOT) ? PREFIX : GatewayResponses.cleanPath(path);
        if (!cleanPath.equals(path)) {
            return HttpRequestListener.discardingBody(
                    () -> GatewayResponses.redirect(cleanPath, request, responseWriter));
        }
        GatewayMethod<?, ?> gatewayMethod = methodsByPath.get(path.substring(ROOT.length()));
        return WebSocketHandshake.isUpgradeRequest(request)
                ? openWebSocket(gatewayMethod, request, responseWriter)
                : startCall(gatewayMethod, request, responseWriter);
    }

    /**
     * @param gatewayMethod null for none, which is told over the websocket
     */
    private HttpRequestListener openWebSocket(
            GatewayMethod<?, ?> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter) {
        if (!WebSocketHandshake.isValid(request)) {
            return HttpRequestListener.discardingBody(
                    () -> GatewayResponses.rejectWebSocket(responseWriter));
        }
        boolean clientStreaming =
                gatewayMethod != null && !gatewayMethod.type().clientSendsOneMessage();
        return new WebSocketCall(
                request,
                responseWriter,
                clientStreaming,
                (rpcRequest, messageWriter) -> startCall(gatewayMethod, rpcRequest, messageWriter));
    }

    private HttpRequestListener startCall(
            GatewayMethod<?, ?> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter) {
        if (gatewayMethod == null) {
            return reject(Status.NOT_FOUND, "Not Found", responseWriter);
        }
        if (!request.method().equals("POST")) {
            return reject(Status.UNIMPLEMENTED, "Method Not Allowed", responseWriter);
        }
        try {
            return startCall(gatewayMethod, request, responseWriter, request.timeoutNanos());
        } catch (IllegalArgumentException e) {
            String timeout = request.header("grpc-timeout");
            return reject(
                    Status.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout, responseWriter);
        }
    }

    private static HttpRequestListener reject(
            Status status, String reason, HttpResponseWriter responseWriter) {
        return HttpRequestListener.discardingBody(
                () -> GatewayResponses.sendError(responseWriter, status.withDescription(reason)));
    }

    private <Q, A> HttpRequestListener startCall(
            GatewayMethod<Q, A> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter,
            OptionalLong timeout) {
        Context.CancellableContext context =
                timeout.isEmpty()
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(
                                Deadline.after(timeout.getAsLong(), TimeUnit.NANOSECONDS), timer);
        MethodDescriptor<Q, A> method = gatewayMethod.method().getMethodDescriptor();
        GatewayCall call;
        if (method.getType() == MethodDescriptor.MethodType.UNARY) {
            boolean blocking = BLOCKING_METHODS.contains(method.getFullMethodName());
            call =
                    new UnaryGatewayCall<>(
                            gatewayMethod,
                            request,
                            responseWriter,
                            context,
                            blocking ? executor : Runnable::run);
        } else {
            call =
                    new StreamingGatewayCall<>(
                                    gatewayMethod, request, responseWriter, context, executor)
                            .start();
        }
        if (timeout.isPresent()) {
            context.addListener(
                    cancelled -> {
                        if (cancelled.cancellationCause() instanceof TimeoutException) {
                            call.cancel(DEADLINE_EXCEEDED);
                        }
                    },
                    executor);
        }
        return call;
    }
}
