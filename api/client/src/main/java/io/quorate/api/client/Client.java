package io.quorate.api.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.connection.ConnectionPool;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.AuthenticateResponse;
import io.quorate.api.proto.WatchCreateRequest;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A client of an etcd-compatible cluster: the one object to make, to share between threads and to
 * close.
 *
 * <p>The methods of the parts ({@link #kv}, {@link #leases}, ...) and {@link #call} block the
 * calling thread until the answer has come; virtual threads make that cheap. Failures are {@link
 * StatusRuntimeException}s with gRPC's code and the server's text. An interrupt of a waiting thread
 * cancels its call and fails it with CANCELLED, the interrupt stays set.
 *
 * <p>Calls go round the endpoints. When one is unavailable a call is made again elsewhere, with
 * back-off, if that is safe: reads always, writes only when they have surely not reached a member.
 * So a write that fails with UNAVAILABLE may or may not have been done.
 */
public final class Client implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /** grpc-go's clients do not ping more often; servers end connections that do. */
    private static final Duration MIN_KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);

    private final ClientConfig config;
    private final Executor executor;
    private final ScheduledThreadPoolExecutor timer;
    private final ConnectionPool connections;
    private final LeaseRenewer leaseRenewer;
    private volatile Optional<String> token = Optional.empty();
    private volatile List<String> endpoints;
    private volatile Consumer<ConnectionException> failureListener = failure -> {};

    private Client(ClientConfig config) {
        this.config = config;
        this.endpoints = config.endpoints();
        this.executor = task -> config.threadFactory().newThread(task).start();
        this.timer =
                new ScheduledThreadPoolExecutor(
                        1,
                        task -> {
                            Thread thread = new Thread(task, "quorate-client-timer");
                            thread.setDaemon(true);
                            return thread;
                        });
        timer.setRemoveOnCancelPolicy(true);
        Duration interval = config.keepAliveInterval();
        if (!interval.isZero() && interval.compareTo(MIN_KEEP_ALIVE_INTERVAL) < 0) {
            interval = MIN_KEEP_ALIVE_INTERVAL;
        }
        GrpcClientSettings settings =
                GrpcClientSettings.DEFAULTS
                        .withMaxMessageBytes(config.maxReceiveBytes(), config.maxSendBytes())
                        .withKeepAlive(
                                interval,
                                config.keepAliveTimeout(),
                                config.keepAliveWithoutCalls());
        this.connections =
                new ConnectionPool(config, settings, executor, timer, config.threadFactory());
        this.leaseRenewer = new LeaseRenewer(this);
    }

    /** Makes a client. Connects with the first call, so this neither blocks nor fails. */
    public static Client connect(ClientConfig config) {
        return new Client(config);
    }

    /** What this client was made with. */
    public ClientConfig config() {
        return config;
    }

    /** From now on calls go to these endpoints; what runs at others may end there. */
    public void setEndpoints(List<String> newEndpoints) {
        connections.replace(newEndpoints);
        endpoints = List.copyOf(newEndpoints);
    }

    /** Where calls go now: those of the configuration, or others that were found since. */
    public List<String> endpoints() {
        return endpoints;
    }

    /**
     * Sets the listener that receives the failure of each endpoint whenever none can be reached.
     * Requests without a deadline may retry for a long time before they report one. The listener
     * runs in a thread of the client, once per retry, and must not throw.
     */
    public void onConnectionFailure(Consumer<ConnectionException> listener) {
        failureListener = listener;
    }

    // ---- the parts of the API

    /** Keys and values. */
    public KvClient kv() {
        return new KvClient(this);
    }

    /**
     * Watches keys; returns when the server knows the watch, so that a change made after this is
     * seen. Of the request a watch id is not used.
     *
     * @throws WatchCanceledException when the server does not create it
     */
    public Watch watch(WatchCreateRequest request) {
        return new Watch(this, request.toBuilder().clearWatchId().build());
    }

    /** Watches one key from now on. */
    public Watch watch(String key) {
        return watch(WatchCreateRequest.newBuilder().setKey(Keys.of(key)).build());
    }

    /** Leases. */
    public LeaseClient leases() {
        return new LeaseClient(this, leaseRenewer);
    }

    /** Locks. */
    public LockClient locks() {
        return new LockClient(this);
    }

    /** Elections. */
    public ElectionClient elections() {
        return new ElectionClient(this);
    }

    /** Members. */
    public ClusterClient cluster() {
        return new ClusterClient(this);
    }

    /** Status, alarms, snapshots. */
    public MaintenanceClient maintenance() {
        return new MaintenanceClient(this);
    }

    /** Login. */
    public AuthClient auth() {
        return new AuthClient(this);
    }

    // ---- calls

    /** As {@link #callAsync}, waiting for the answer. */
    public <Q, S> S call(MethodDescriptor<Q, S> method, Q request, RetryPolicy retryPolicy) {
        return await(callAsync(method, request, retryPolicy));
    }

    /**
     * Makes a unary call within {@link ClientConfig#callTimeout}. Cancelling the future cancels the
     * call. The future's stages run in the thread that reads from the server and must not block.
     */
    public <Q, S> CompletableFuture<S> callAsync(
            MethodDescriptor<Q, S> method, Q request, RetryPolicy retryPolicy) {
        Deadline deadline =
                config.callTimeout().isZero()
                        ? null
                        : Deadline.after(config.callTimeout().toNanos(), TimeUnit.NANOSECONDS);
        return callAsync(method, request, retryPolicy, deadline);
    }

    /** For calls that wait for others, as a lock does: no deadline. */
    <Q, S> S callWithoutDeadline(MethodDescriptor<Q, S> method, Q request) {
        return await(callAsync(method, request, RetryPolicy.NON_IDEMPOTENT, null));
    }

    private <Q, S> CompletableFuture<S> callAsync(
            MethodDescriptor<Q, S> method, Q request, RetryPolicy retryPolicy, Deadline deadline) {
        return callAsync(method, request, retryPolicy, new Metadata(), deadline);
    }

    /**
     * Makes a unary call on behalf of somebody else, as a proxy does. As {@link
     * #callAsync(MethodDescriptor, Object, RetryPolicy)} in all else.
     *
     * @param metadata goes along with each attempt, beside what this client has to say; not changed
     * @param deadline of all attempts together; null for none
     */
    public <Q, S> CompletableFuture<S> callAsync(
            MethodDescriptor<Q, S> method,
            Q request,
            RetryPolicy retryPolicy,
            Metadata metadata,
            Deadline deadline) {
        RetryingUnaryCall<Q, S> call =
                new RetryingUnaryCall<>(this, method, request, retryPolicy, metadata, deadline);
        call.attempt();
        return call.result();
    }

    /**
     * A connection to the next member, for streams on behalf of somebody else: they carry the
     * metadata and the options that they are given, nothing of this client's, and are not opened
     * again. Each endpoint is tried once, and the calling thread waits.
     *
     * @param deadline for connecting; null for none
     * @throws StatusRuntimeException UNAVAILABLE when no endpoint can be reached
     */
    public Channel channel(Deadline deadline) {
        return await(connectAsync(deadline));
    }

    /**
     * Opens a stream of answers to one request. Not made again when it fails.
     *
     * @param timeout for the whole of it; zero for none
     */
    public <Q, S> ResponseStream<S> stream(
            MethodDescriptor<Q, S> method, Q request, Duration timeout) {
        BidiStream<Q, S> stream = open(method, timeout);
        stream.send(request);
        stream.halfClose();
        return stream;
    }

    /**
     * Opens a stream of requests and answers. Not made again when it fails.
     *
     * @param timeout for the whole of it; zero for none
     */
    public <Q, S> BidiStream<Q, S> open(MethodDescriptor<Q, S> method, Duration timeout) {
        CallOptions options = CallOptions.DEFAULT.withExecutor(Runnable::run);
        if (!timeout.isZero()) {
            options = options.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        GrpcClientConnection connection = await(connectAsync(options.getDeadline()));
        Metadata metadata = await(metadataAsync(connection));
        return new BidiStream<>(connection.newCall(method, options), metadata);
    }

    /** Waits for a future of this client; its failure is thrown as a StatusRuntimeException. */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            future.cancel(false);
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.withDescription("interrupted").withCause(e).asRuntimeException();
        } catch (CancellationException e) {
            throw Status.CANCELLED
                    .withDescription("cancelled by the caller")
                    .withCause(e)
                    .asRuntimeException();
        } catch (ExecutionException e) {
            throw Status.fromThrowable(e.getCause()).asRuntimeException(trailers(e.getCause()));
        }
    }

    private static Metadata trailers(Throwable failure) {
        Metadata trailers = Status.trailersFromThrowable(failure);
        return trailers == null ? new Metadata() : trailers;
    }

    // ---- what calls need

    ConnectionPool connections() {
        return connections;
    }

    ScheduledThreadPoolExecutor timer() {
        return timer;
    }

    Executor executor() {
        return executor;
    }

    /** A connection, trying each endpoint once. */
    CompletableFuture<GrpcClientConnection> connectAsync(Deadline deadline) {
        CompletableFuture<GrpcClientConnection> result = new CompletableFuture<>();
        connectAsync(connections.size(), result);
        if (deadline != null) {
            var timeout =
                    timer.schedule(
                            () ->
                                    result.completeExceptionally(
                                            Status.DEADLINE_EXCEEDED
                                                    .withDescription("context deadline exceeded")
                                                    .withCause(lastFailure())
                                                    .asRuntimeException()),
                            deadline.timeRemaining(TimeUnit.NANOSECONDS),
                            TimeUnit.NANOSECONDS);
            result.whenComplete((connection, failure) -> timeout.cancel(false));
        }
        return result;
    }

    private void connectAsync(int attempts, CompletableFuture<GrpcClientConnection> result) {
        connections
                .next()
                .whenComplete((connection, failure) -> {
                    if (connection != null) {
                        result.complete(connection);
                    } else if (attempts > 1 && !result.isDone()) {
                        connectAsync(attempts - 1, result);
                    } else {
                        connections.failures().forEach(failureListener);
                        result.completeExceptionally(
                                Status.UNAVAILABLE
                                        .withDescription(
                                                "connection error: " + causeMessage(failure))
                                        .withCause(failure)
                                        .asRuntimeException());
                    }
                });
    }

    private ConnectionException lastFailure() {
        List<ConnectionException> failures = connections.failures();
        return failures.isEmpty() ? null : failures.getLast();
    }

    private static String causeMessage(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null
                        ? failure.getCause()
                        : failure;
        return cause.getMessage();
    }

    /** The metadata of the next call: leader required, token. Authenticates when needed. */
    CompletableFuture<Metadata> metadataAsync(GrpcClientConnection connection) {
        Metadata metadata = new Metadata();
        if (config.requireLeader()) {
            metadata.put(HAS_LEADER, "true");
        }
        if (config.credentials().isEmpty()) {
            return CompletableFuture.completedFuture(metadata);
        }
        Optional<String> cachedToken = token;
        if (cachedToken.isPresent()) {
            metadata.put(TOKEN, cachedToken.get());
            return CompletableFuture.completedFuture(metadata);
        }
        return authenticateAsync(connection)
                .thenApply(newToken -> {
                    newToken.ifPresent(t -> metadata.put(TOKEN, t));
                    return metadata;
                });
    }

    /** Empty while the cluster's auth is not enabled: then a token is neither had nor needed. */
    private CompletableFuture<Optional<String>> authenticateAsync(GrpcClientConnection connection) {
        var credentials = config.credentials().orElseThrow();
        AuthenticateRequest request =
                AuthenticateRequest.newBuilder()
                        .setName(credentials.user())
                        .setPassword(credentials.password())
                        .build();
        CompletableFuture<Optional<String>> result = new CompletableFuture<>();
        ClientCall<AuthenticateRequest, AuthenticateResponse> call =
                connection.newCall(
                        AuthGrpc.getAuthenticateMethod(),
                        CallOptions.DEFAULT
                                .withExecutor(Runnable::run)
                                .withDeadlineAfter(
                                        config.connectTimeout().toNanos(), TimeUnit.NANOSECONDS));
        RetryingUnaryCall.start(
                call,
                new Metadata(),
                request,
                (response, status, trailers) -> {
                    if (response.isPresent()) {
                        token = Optional.of(response.get().getToken());
                        result.complete(token);
                    } else if (String.valueOf(status.getDescription())
                            .contains("authentication is not enabled")) {
                        result.complete(Optional.empty());
                    } else {
                        result.completeExceptionally(
                                status.withCause(new LoginException())
                                        .asRuntimeException(trailers));
                    }
                });
        return result;
    }

    /** The server refused the token: the next call asks for another. */
    void invalidateToken() {
        token = Optional.empty();
    }

    /** Ends every call with CANCELLED, and the connections. Harmless when repeated. */
    @Override
    public void close() {
        leaseRenewer.close();
        connections.close();
        timer.shutdown();
    }
}
