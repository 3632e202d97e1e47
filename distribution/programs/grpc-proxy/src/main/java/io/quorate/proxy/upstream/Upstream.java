package io.quorate.proxy.upstream;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.RetryPolicy;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.LogFields;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.health.HealthGrpc;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster behind the proxy. Calls go round its members; one that changes something is made
 * again only when no member has begun it. Any thread; each waits for its own call.
 */
public final class Upstream implements AutoCloseable {
    /** Calls that change nothing, or the same when made twice. */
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

    /** A read that any member can answer by asking the others. */
    private static final RangeRequest HEALTH_PROBE =
            RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("health"))
                    .setCountOnly(true)
                    .build();

    private static final long PROBE_TIMEOUT_SECONDS = 1;

    private final Client client;
    private final Optional<Thread> syncThread;

    /**
     * @param syncInterval how often to ask the members for the members (GP-02); zero for never
     */
    public Upstream(ClientConfig config, Duration syncInterval) {
        this.client = Client.connect(config);
        this.syncThread =
                syncInterval.isPositive()
                        ? Optional.of(
                                Thread.ofVirtual()
                                        .name("sync-endpoints")
                                        .start(() -> syncEndpoints(syncInterval)))
                        : Optional.empty();
    }

    /** For what the proxy asks on its own account. */
    public Client client() {
        return client;
    }

    private void syncEndpoints(Duration interval) {
        while (true) {
            try {
                Thread.sleep(interval);
                client.cluster().syncEndpoints();
            } catch (InterruptedException closed) {
                return;
            } catch (StatusRuntimeException e) {
                LOG.log(
                        Level.WARNING,
                        "the members did not say where they are; asking again later",
                        LogFields.of("error", e.getStatus().getDescription()));
            }
        }
    }

    /** Why the cluster does not answer a read within a second; empty when it does. */
    public String checkHealth() {
        try {
            Client.await(
                    client.callAsync(
                            KVGrpc.getRangeMethod(),
                            HEALTH_PROBE,
                            RetryPolicy.IDEMPOTENT,
                            CallerMetadata.PROXY.toMetadata(),
                            Deadline.after(PROBE_TIMEOUT_SECONDS, TimeUnit.SECONDS)));
            return "";
        } catch (StatusRuntimeException e) {
            String description = String.valueOf(e.getStatus().getDescription());
            // The proxy is no user. To tell it so, a member had to agree with the others.
            boolean authError =
                    description.equals("etcdserver: user name is empty")
                            || description.equals("etcdserver: permission denied");
            return authError ? "" : "GET ERROR:" + description;
        }
    }

    /** A method of the cluster's, asked with the caller's metadata. */
    public UnaryCall unaryCall(MethodDescriptor<?, ?> method) {
        MethodDescriptor<byte[], byte[]> raw = RawMarshaller.forMethod(method);
        RetryPolicy retry =
                IDEMPOTENT_METHODS.contains(method.getFullMethodName())
                        ? RetryPolicy.IDEMPOTENT
                        : RetryPolicy.NON_IDEMPOTENT;
        return (request, caller) -> call(raw, request, retry, caller);
    }

    /**
     * Makes a unary call within the deadline of the current context and until that is cancelled.
     *
     * @throws io.grpc.StatusRuntimeException with the member's code, text and trailers
     */
    <Q, S> S call(
            MethodDescriptor<Q, S> method, Q request, RetryPolicy retry, CallerMetadata caller) {
        Context context = Context.current();
        CompletableFuture<S> future =
                client.callAsync(
                        method, request, retry, caller.toMetadata(), context.getDeadline());
        Context.CancellationListener onCancel = cancelled -> future.cancel(false);
        context.addListener(onCancel, Runnable::run);
        try {
            return Client.await(future);
        } finally {
            context.removeListener(onCancel);
        }
    }

    /**
     * A stream to the next member, yet to be started, with the deadline of the current context.
     *
     * @throws io.grpc.StatusRuntimeException when no member can be reached
     */
    public <Q, S> ClientCall<Q, S> open(MethodDescriptor<Q, S> method) {
        var deadline = Context.current().getDeadline();
        return client.channel(deadline).newCall(method, CallOptions.DEFAULT.withDeadline(deadline));
    }

    @Override
    public void close() {
        syncThread.ifPresent(Thread::interrupt);
        client.close();
    }
}
