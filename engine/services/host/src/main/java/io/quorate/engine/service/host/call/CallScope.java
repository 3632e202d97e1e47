package io.quorate.engine.service.host.call;

import com.google.protobuf.Message;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.common.PluginFailureException;
import io.quorate.api.http.grpc.server.LocalCall;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.AuditEvent;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.spi.service.Store;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One gRPC call or REST request: its credentials, its {@link Store}, and the requests to the v3 API
 * that it has in progress. The credentials never change and are never passed to the plugin.
 * Thread-safe.
 */
public final class CallScope implements AutoCloseable {
    /** The plugin's objects and the stacks of the call's threads. */
    private static final int CALL_BYTES = 16 << 10;

    /** The protocol's side of a call. */
    public interface Client {
        /** A client whose response is buffered. */
        Client BUFFERED = new Client() {};

        /** Blocks while the client has unread responses and the call has not ended. */
        default void awaitReady() {}

        /** Fails the call because a watch listener has failed. Does not block. */
        default void fail(Status status) {}
    }

    private final MemberAccess member;
    private final PluginRunner plugin;
    private final String method;
    private final Attributes attributes;
    private final Client client;
    private final RequestContext context;
    private final Metadata credentials = new Metadata();
    private final Store store = new CallerStore(this);
    private final Charge charge;
    private final Charge results;
    private final Set<LocalCall<?, ?>> localCalls = ConcurrentHashMap.newKeySet();

    private volatile boolean wrote;
    private volatile boolean closed;

    /**
     * Creates the scope. It must be {@linkplain #admit admitted} before plugin code runs.
     *
     * @param method the method in audit records and logs
     * @param headers the request headers, from which the credentials are removed
     * @param attributes the attributes of the connection
     */
    public CallScope(
            MemberAccess member,
            PluginRunner plugin,
            String method,
            Metadata headers,
            Attributes attributes,
            Client client) {
        this.member = member;
        this.plugin = plugin;
        this.method = AuditTargets.truncate(method);
        this.attributes = attributes;
        this.client = client;
        this.charge = member.memory().forCall();
        this.results = member.memory().forCall();
        for (Metadata.Key<String> key : Credentials.HEADERS) {
            Iterable<String> values = headers.removeAll(key);
            if (values != null) credentials.put(key, values.iterator().next());
        }
        this.context = member.pipeline().begin(attributes, Credentials.of(credentials, attributes));
    }

    /** Returns whether a header, named in lower case, carries credentials. */
    public static boolean isCredential(String header) {
        return Credentials.HEADERS.stream().anyMatch(key -> key.name().equals(header));
    }

    /**
     * Reserves the call's memory and authenticates the caller. Returns OK or the rejection. May
     * block.
     */
    public Status admit() {
        if (!charge.growTo(CALL_BYTES)) return Statuses.OVERLOADED;
        try {
            context.require(Access.USER);
            return Status.OK;
        } catch (RuntimeException e) {
            return Statuses.of(e);
        }
    }

    private synchronized Metadata credentials() {
        Metadata copy = new Metadata();
        copy.merge(credentials);
        return copy;
    }

    /**
     * Starts plugin code on one of the plugin's threads. The results that it reads count against
     * the memory budget until it returns.
     *
     * @return a future that never fails. The status of a failure of the plugin has a {@link
     *     PluginFailureException} as its cause
     */
    public CompletableFuture<Status> run(Runnable code) {
        return plugin.run(method, store, code)
                .whenComplete((status, unused) -> results.release(Long.MAX_VALUE));
    }

    /** Starts a request to the v3 API with the caller's credentials. */
    <ReqT extends Message> LocalCall<ReqT, ?> start(
            MethodDescriptor<ReqT, ?> v3Method, ReqT request, LocalCall.Responses responses) {
        if (PluginRunner.isInOtherCall(store)) {
            throw new IllegalStateException(
                    "this Store belongs to another call; use the one that was injected for this call");
        }
        Charge requestCharge = member.memory().forCall();
        if (!requestCharge.add(CALL_BYTES + 2L * request.getSerializedSize())) {
            throw Statuses.toException(Statuses.OVERLOADED);
        }
        var call = new LocalCall<>(member.method(v3Method), attributes, responses, Statuses::of);
        // Registered first, so that either this thread or close() sees the other's update.
        localCalls.add(call);
        if (closed) {
            localCalls.remove(call);
            requestCharge.close();
            throw Statuses.toException(Statuses.CALL_ENDED);
        }
        // Not on the plugin's thread, because interrupting a storage read would close the file.
        Thread.ofVirtual()
                .name("extension-request")
                .start(() -> {
                    try (requestCharge) {
                        call.run(credentials(), request);
                    } finally {
                        localCalls.remove(call);
                    }
                });
        return call;
    }

    MemberAccess member() {
        return member;
    }

    Client client() {
        return client;
    }

    Charge results() {
        return results;
    }

    /** Returns the user name; empty while auth is disabled. */
    public String user() {
        return context.user();
    }

    /** Records that the call is audited as a write. */
    public void markWrite() {
        wrote = true;
    }

    /**
     * Writes the audit record of the call. Its requests to the v3 API have their own records.
     *
     * @param code the name of the gRPC status code, or the HTTP status
     * @param denied whether authentication or authorization failed
     */
    public void audit(String code, String error, boolean denied) {
        context.audit(
                wrote, denied, () -> new AuditEvent(method, new AuditTargets(), 0, code, error));
    }

    /** Invalidates the store and ends its watches. Does not block. Idempotent. */
    public void endRequests() {
        closed = true;
        localCalls.forEach(call -> call.cancel(Statuses.CALL_ENDED));
    }

    /** Ends the requests and releases the memory. Call it when no plugin code is pending. */
    @Override
    public void close() {
        endRequests();
        results.close();
        charge.close();
    }
}
