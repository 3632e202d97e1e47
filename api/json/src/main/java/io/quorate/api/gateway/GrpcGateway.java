package io.quorate.api.gateway;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Threads;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Serves gRPC services as JSON over HTTP, with the paths and responses of etcd's grpc-gateway, such
 * as {@code POST /v3/kv/put}. Services are invoked in-process with their interceptors, so the same
 * access rules apply to JSON and gRPC requests. Thread-safe.
 */
public final class GrpcGateway implements HttpHandler {
    private static final String ROOT_PATH = "/v3";
    private static final String PATH_PREFIX = "/v3/";

    /** The prefix used by etcd 3.3, which is still accepted. */
    private static final String BETA_PATH_PREFIX = "/v3beta/";

    private static final Status DEADLINE_EXCEEDED =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

    private final Map<String, ServerMethodDefinition<?, ?>> methodsByName = new HashMap<>();

    /**
     * The methods that have been requested, keyed by the path after {@code /v3}. Creating one loads
     * protobuf's descriptors, which a member without JSON clients does not need at its start.
     */
    private final Map<String, GatewayMethod<?, ?>> methodsByPath = new ConcurrentHashMap<>();

    private final int maxRequestBytes;
    private final MemoryPool requests;
    private final Predicate<HttpRequest> hasIgnoredCommonName;
    private final Executor executor;
    private final ScheduledExecutorService timer = Threads.newTimer("json-timer");

    /**
     * Creates a gateway.
     *
     * @param services the services, with their interceptors applied; methods without a gateway path
     *     are ignored
     * @param maxRequestBytes the maximum size of a serialized request message
     * @param requests the pool in which the listeners reserve request bodies
     * @param hasIgnoredCommonName tests whether the request's client certificate has a common name
     *     that would identify a user over gRPC. Such requests are rejected, because the gateway
     *     would ignore that identity
     */
    public GrpcGateway(
            Collection<ServerServiceDefinition> services,
            int maxRequestBytes,
            MemoryPool requests,
            Predicate<HttpRequest> hasIgnoredCommonName) {
        this.hasIgnoredCommonName = hasIgnoredCommonName;
        ThreadFactory threadFactory = MemberScope.virtualThread().name("json-", 0).factory();
        this.executor = task -> threadFactory.newThread(task).start();
        this.maxRequestBytes = maxRequestBytes;
        this.requests = requests;
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methodsByName.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
    }

    /** Returns null for an unknown path. */
    private @Nullable GatewayMethod<?, ?> createMethod(String path) {
        MethodDescriptor<?, ?> generated = GatewayRoutes.METHODS_BY_PATH.get(path);
        if (generated == null) return null;
        ServerMethodDefinition<?, ?> method = methodsByName.get(generated.getFullMethodName());
        return method == null
                ? null
                : new GatewayMethod<>(method, generated, maxRequestBytes, requests);
    }

    /** Returns the full gRPC method name for each gateway path. */
    public static Map<String, String> methodNamesByPath() {
        Map<String, String> paths = new TreeMap<>();
        GatewayRoutes.METHODS_BY_PATH.forEach(
                (path, method) -> paths.put(ROOT_PATH + path, method.getFullMethodName()));
        return paths;
    }

    @Override
    public boolean canHandle(HttpRequest request) {
        String path = request.path();
        return path.startsWith(PATH_PREFIX)
                || path.startsWith(BETA_PATH_PREFIX)
                || path.equals(ROOT_PATH);
    }

    @Override
    public HttpRequestListener open(HttpRequest request, HttpResponseWriter responseWriter) {
        String path = request.path();
        if (path.startsWith(BETA_PATH_PREFIX)) {
            path = PATH_PREFIX + path.substring(BETA_PATH_PREFIX.length());
        }
        if (hasIgnoredCommonName.test(request)) {
            return HttpRequestListener.discardingBody(
                    () -> GatewayResponses.rejectCommonName(responseWriter));
        }
        String cleanPath = path.equals(ROOT_PATH) ? PATH_PREFIX : GatewayResponses.cleanPath(path);
        if (!cleanPath.equals(path)) {
            return HttpRequestListener.discardingBody(
                    () -> GatewayResponses.redirect(cleanPath, request, responseWriter));
        }
        GatewayMethod<?, ?> gatewayMethod =
                methodsByPath.computeIfAbsent(
                        path.substring(ROOT_PATH.length()), this::createMethod);
        return WebSocketHandshake.isUpgradeRequest(request)
                ? openWebSocket(gatewayMethod, request, responseWriter)
                : startCall(gatewayMethod, request, responseWriter);
    }

    /**
     * Returns the auth token that the gateway forwards for a request, possibly with the prefix
     * {@code Bearer}; an empty string if there is none.
     */
    public static String token(HttpRequest request) {
        HttpRequest rpcRequest =
                WebSocketHandshake.isUpgradeRequest(request)
                        ? WebSocketHandshake.toRpcRequest(request)
                        : request;
        String token = rpcRequest.header("grpc-metadata-token");
        return token.isEmpty() ? rpcRequest.header("authorization") : token;
    }

    /**
     * Upgrades the connection to a WebSocket.
     *
     * @param gatewayMethod null for an unknown path, which is reported over the WebSocket
     */
    private HttpRequestListener openWebSocket(
            @Nullable GatewayMethod<?, ?> gatewayMethod,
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
            @Nullable GatewayMethod<?, ?> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter) {
        if (gatewayMethod == null) {
            return reject(Status.NOT_FOUND, "Not Found", responseWriter);
        }
        if (!request.method().equals("POST")) {
            return reject(Status.UNIMPLEMENTED, "Method Not Allowed", responseWriter);
        }
        String timeout = request.header("grpc-timeout");
        try {
            return startCall(gatewayMethod, request, responseWriter, GrpcTimeout.parse(timeout));
        } catch (IllegalArgumentException e) {
            return reject(
                    Status.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout, responseWriter);
        }
    }

    private static HttpRequestListener reject(
            Status status, String reason, HttpResponseWriter responseWriter) {
        return HttpRequestListener.discardingBody(
                () -> GatewayResponses.sendError(responseWriter, status.withDescription(reason)));
    }

    private <ReqT, RespT> HttpRequestListener startCall(
            GatewayMethod<ReqT, RespT> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter,
            OptionalLong timeout) {
        Context.CancellableContext context =
                timeout.isEmpty()
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(
                                Deadline.after(timeout.getAsLong(), TimeUnit.NANOSECONDS), timer);
        MethodDescriptor<ReqT, RespT> method = gatewayMethod.definition().getMethodDescriptor();
        GatewayCall<ReqT, RespT> call;
        if (method.getType() == MethodDescriptor.MethodType.UNARY) {
            call =
                    new UnaryGatewayCall<>(
                            gatewayMethod, request, responseWriter, context, executor);
        } else {
            call =
                    new StreamingGatewayCall<>(gatewayMethod, request, responseWriter, context)
                            .start(executor);
        }
        if (timeout.isPresent()) {
            context.addListener(
                    cancelledContext -> {
                        if (cancelledContext.cancellationCause() instanceof TimeoutException) {
                            executor.execute(() -> call.cancel(DEADLINE_EXCEEDED));
                        }
                    },
                    Runnable::run);
        }
        return call;
    }
}
