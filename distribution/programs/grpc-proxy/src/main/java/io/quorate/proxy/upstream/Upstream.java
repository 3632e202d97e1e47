package io.quorate.proxy.upstream;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.health.HealthGrpc;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The client for the cluster behind the proxy. RPCs are balanced round-robin; a non-idempotent RPC
 * is retried only if no member has received it. Thread-safe; unary calls block.
 */
public final class Upstream implements AutoCloseable {
    /** Methods that are read-only or otherwise safe to retry. */
    private static final Set<String> IDEMPOTENT_METHODS =
            Stream.of(
                            KVGrpc.getRangeMethod(),
                            LeaseGrpc.getLeaseTimeToLiveMethod(),
                            LeaseGrpc.getLeaseLeasesMethod(),
                            ClusterGrpc.getMemberListMethod(),
                            MaintenanceGrpc.getStatusMethod(),
                            MaintenanceGrpc.getHashMethod(),
                            MaintenanceGrpc.getHashKVMethod(),
                            AuthGrpc.getAuthStatusMethod(),
                            AuthGrpc.getAuthenticateMethod(),
                            AuthGrpc.getUserGetMethod(),
                            AuthGrpc.getUserListMethod(),
                            AuthGrpc.getRoleGetMethod(),
                            AuthGrpc.getRoleListMethod(),
                            HealthGrpc.getCheckMethod())
                    .map(MethodDescriptor::getFullMethodName)
                    .collect(Collectors.toUnmodifiableSet());

    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    /** A linearizable read, which succeeds only if the cluster has a quorum. */
    private static final RangeRequest HEALTH_PROBE =
            RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("health"))
                    .setCountOnly(true)
                    .build();

    private static final long HEALTH_PROBE_TIMEOUT_SECONDS = 1;

    private final RpcClient transport;
    private final Client client;
    private final MemoryPool streamMemory;
    private final ResponseMemory responseMemory;
    private final Optional<Thread> syncThread;

    /**
     * Creates the client.
     *
     * @param syncInterval how often to refresh the endpoints from the member list; zero to disable
     * @param memory what responses and each {@link ReconnectingStream} are charged to
     */
    public Upstream(ClientConfig config, Duration syncInterval, ServerMemory memory) {
        this.streamMemory = memory.connections();
        this.responseMemory = new ResponseMemory(memory, config.maxReceiveBytes());
        this.transport =
                new RpcClient(
                        config, ClientPolicy.TOOL, Thread.ofVirtual().name("upstream").factory());
        this.client = Clients.over(transport);
        this.syncThread =
                syncInterval.isPositive()
                        ? Optional.of(
                                Thread.ofVirtual()
                                        .name("sync-endpoints")
                                        .start(() -> syncEndpoints(syncInterval)))
                        : Optional.empty();
    }

    /** Returns the underlying client, for the proxy's own requests. */
    public Client client() {
        return client;
    }

    public ResponseMemory responseMemory() {
        return responseMemory;
    }

    MemoryPool streamMemory() {
        return streamMemory;
    }

    private void syncEndpoints(Duration interval) {
        while (true) {
            try {
                Thread.sleep(interval);
                List<String> previous = client.endpoints();
                client.cluster().syncEndpoints();
                if (!client.endpoints().equals(previous)) {
                    LOG.log(
                            Level.INFO,
                            "updated endpoints from the member list",
                            LogFields.of("endpoints", client.endpoints()));
                }
            } catch (InterruptedException closed) {
                return;
            } catch (StatusRuntimeException e) {
                LOG.log(
                        Level.WARNING,
                        "failed to sync endpoints from the member list; will retry",
                        LogFields.of("error", e.getStatus().getDescription()));
            }
        }
    }

    /**
     * Returns an empty string if the cluster serves a linearizable read within one second, and the
     * error otherwise.
     */
    public String checkHealth() {
        try {
            transport
                    .newCall(
                            KVGrpc.getRangeMethod(),
                            HEALTH_PROBE,
                            RetryPolicy.IDEMPOTENT,
                            CallerMetadata.PROXY.toMetadata(),
                            CallOptions.DEFAULT.withDeadlineAfter(
                                    HEALTH_PROBE_TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .execute();
            return "";
        } catch (StatusRuntimeException e) {
            String description = String.valueOf(e.getStatus().getDescription());
            // The proxy has no credentials, but an auth error also proves that the cluster has a
            // quorum.
            boolean isAuthError =
                    description.equals("etcdserver: user name is empty")
                            || description.equals("etcdserver: permission denied");
            return isAuthError ? "" : "GET ERROR:" + description;
        }
    }

    /**
     * Returns a call that forwards a unary method with the caller's metadata.
     *
     * @param copies how many times its size a response occupies while it is processed
     */
    public UnaryCall unaryCall(MethodDescriptor<?, ?> method, int copies) {
        MethodDescriptor<byte[], byte[]> rawMethod = RawMarshaller.forMethod(method);
        RetryPolicy retryPolicy =
                IDEMPOTENT_METHODS.contains(method.getFullMethodName())
                        ? RetryPolicy.IDEMPOTENT
                        : RetryPolicy.NON_IDEMPOTENT;
        return (request, caller) ->
                call(rawMethod, request, retryPolicy, caller, responseMemory.unaryOptions(copies));
    }

    /**
     * Makes a unary call with the deadline and cancellation of the current context.
     *
     * @throws io.grpc.StatusRuntimeException with the member's status and trailers
     */
    <ReqT, RespT> RespT call(
            MethodDescriptor<ReqT, RespT> method,
            ReqT request,
            RetryPolicy retryPolicy,
            CallerMetadata caller,
            CallOptions options) {
        Context context = Context.current();
        CompletableFuture<RespT> future =
                transport
                        .newCall(
                                method,
                                request,
                                retryPolicy,
                                caller.toMetadata(),
                                options.withDeadline(context.getDeadline()))
                        .start();
        Context.CancellationListener onCancel = cancelled -> future.cancel(false);
        context.addListener(onCancel, Runnable::run);
        try {
            return RpcClient.await(future);
        } catch (StatusRuntimeException e) {
            throw ResponseMemory.explain(e.getStatus()).asRuntimeException(e.getTrailers());
        } finally {
            context.removeListener(onCancel);
        }
    }

    /**
     * Returns an unstarted streaming call to the next member, with the deadline of the current
     * context.
     *
     * @throws io.grpc.StatusRuntimeException if no member is reachable
     */
    public <ReqT, RespT> ClientCall<ReqT, RespT> newStreamingCall(
            MethodDescriptor<ReqT, RespT> method, CallOptions options) {
        var deadline = Context.current().getDeadline();
        return RpcClient.await(transport.connect(deadline))
                .newCall(method, options.withDeadline(deadline));
    }

    @Override
    public void close() {
        syncThread.ifPresent(Thread::interrupt);
        client.close();
    }
}
