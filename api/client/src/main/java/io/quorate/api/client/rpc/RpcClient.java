package io.quorate.api.client.rpc;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.LEAVES_BAD_MEMBERS;
import static io.quorate.api.client.rpc.ClientPolicy.Rule.REPORTS_MISSING_LEADER;
import static io.quorate.api.client.rpc.ClientPolicy.Rule.REQUIRES_LEADER;
import static io.quorate.api.client.rpc.ClientPolicy.Rule.SHIELDS_FROM_APPLICATION;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.common.ContextLoaders;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends RPCs to the members of a cluster: it selects a connection, logs in, and decides which
 * failures are worth another attempt. Thread-safe. No method waits for the network.
 *
 * <p>Its threads never run code of the application. They are platform threads, because an
 * application can starve virtual threads: it only has to keep their carriers busy or pinned.
 *
 * <p>An application's client has a second {@link Lane} for <em>urgent</em> calls: those that keep a
 * lock, check it or release it. The application's load therefore cannot delay them.
 */
public final class RpcClient implements AutoCloseable {
    /** Where the client's code runs. A simulation replaces them all. */
    record Executors(
            ExecutorService blocking,
            ScheduledThreadPoolExecutor timer,
            Supplier<ExecutorService> newSerial,
            Executor logWriter) {
        static Executors of(ThreadFactory threads) {
            var timer =
                    new ScheduledThreadPoolExecutor(
                            1, Thread.ofPlatform().daemon().name("quorate-client-timer").factory());
            timer.setRemoveOnCancelPolicy(true);
            return new Executors(
                    newThreadPool(Integer.MAX_VALUE, threads),
                    timer,
                    () -> newThreadPool(1, threads),
                    newThreadPool(1, threads));
        }
    }

    static final Metadata.Key<String> TOKEN_KEY =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> REQUIRE_LEADER_KEY =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /** The minimum of grpc-go. Servers close connections that ping much more often. */
    private static final Duration MIN_KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);

    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private static final int MAX_ORDINARY_CALLS = 512;
    private static final int MAX_URGENT_CALLS = 128;

    /** A member allows 2,000 in ten seconds. The calls in flight can still add theirs. */
    private static final int MAX_EARLY_RESETS = 1_000;

    private static final CallOptions INLINE_CALLBACKS =
            CallOptions.DEFAULT.withExecutor(Runnable::run);

    private static final Set<ConnectionException.Reason> MISCONFIGURATIONS =
            EnumSet.of(
                    ConnectionException.Reason.INVALID_TLS_FILES,
                    ConnectionException.Reason.UNKNOWN_AUTHORITY,
                    ConnectionException.Reason.HOST_NAME_MISMATCH,
                    ConnectionException.Reason.CERTIFICATE_EXPIRED,
                    ConnectionException.Reason.INVALID_SERVER_CERTIFICATE);

    private static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("quorate-client").factory();

    private final ClientConfig config;
    private final ClientPolicy clientPolicy;
    private final KeyPrefix namespace;
    private final @Nullable InProcessChannel channel;
    private final ExecutorService executor;
    private final ScheduledThreadPoolExecutor timer;
    private final Executor logWriter;
    private final Lane ordinary;
    private final Lane urgent;
    private final List<Lane> lanes;
    private final @Nullable Login login;
    private volatile List<String> endpoints = List.of();
    private volatile boolean hasUnixEndpoint;
    private volatile boolean closing;
    private volatile Consumer<List<ConnectionException>> failureListener = failures -> {};

    /**
     * Creates a client that connects through sockets, on its first request.
     *
     * @throws IllegalArgumentException if the configuration has no endpoints
     */
    public RpcClient(ClientConfig config, ClientPolicy policy) {
        this(config, policy, THREADS);
    }

    /** Like {@link #RpcClient(ClientConfig, ClientPolicy)}, with other threads for connections. */
    public RpcClient(ClientConfig config, ClientPolicy policy, ThreadFactory threads) {
        this(config, policy, Executors.of(threads), null);
    }

    /** Creates a client of a member in this process. Endpoints, TLS and pings do not apply. */
    public RpcClient(ClientConfig config, InProcessChannel channel) {
        this(config, ClientPolicy.APPLICATION, Executors.of(THREADS), channel);
    }

    RpcClient(
            ClientConfig config,
            ClientPolicy policy,
            Executors executors,
            @Nullable InProcessChannel channel) {
        if (channel == null && config.endpoints().isEmpty()) {
            throw new IllegalArgumentException("no endpoints");
        }
        this.config = config;
        this.clientPolicy = policy;
        this.namespace = new KeyPrefix(ByteString.copyFromUtf8(config.namespace()));
        this.channel = channel;
        rememberEndpoints(config.endpoints());
        this.executor = executors.blocking();
        this.timer = executors.timer();
        this.logWriter = executors.logWriter();
        if (follows(SHIELDS_FROM_APPLICATION)) {
            this.ordinary =
                    new Lane(newConnections(), MAX_ORDINARY_CALLS, executors.newSerial().get());
            this.urgent = new Lane(newConnections(), MAX_URGENT_CALLS, executors.newSerial().get());
            this.lanes = List.of(ordinary, urgent);
        } else {
            this.ordinary = new Lane(newConnections(), Integer.MAX_VALUE, executor);
            this.urgent = ordinary;
            this.lanes = List.of(ordinary);
        }
        this.login = config.credentials().map(user -> new Login(this, user)).orElse(null);
    }

    private Connections newConnections() {
        GrpcClientSettings settings =
                GrpcClientSettings.DEFAULTS.withMaxMessageBytes(
                        config.maxReceiveBytes(), config.maxSendBytes());
        return channel != null
                ? new InProcessConnection(channel, settings, executor, timer)
                : new ConnectionPool(
                        config,
                        withKeepAlive(settings, config),
                        executor,
                        timer,
                        failures -> failureListener.accept(failures));
    }

    private static GrpcClientSettings withKeepAlive(
            GrpcClientSettings settings, ClientConfig config) {
        Duration interval = config.keepAliveInterval();
        if (interval.isPositive() && interval.compareTo(MIN_KEEP_ALIVE_INTERVAL) < 0) {
            interval = MIN_KEEP_ALIVE_INTERVAL;
        }
        return settings.withKeepAlive(
                interval, config.keepAliveTimeout(), config.keepAliveWithoutCalls());
    }

    /**
     * Returns a pool whose idle threads exit. It also runs tasks after its shutdown, because calls
     * can end later than their client. Its threads have the caller's context class loader.
     *
     * @param maxThreads {@code Integer.MAX_VALUE} if no task may wait for another
     */
    public static ThreadPoolExecutor newThreadPool(int maxThreads, ThreadFactory factory) {
        ThreadFactory threads = ContextLoaders.ofCaller(factory);
        boolean queues = maxThreads < Integer.MAX_VALUE;
        var pool =
                new ThreadPoolExecutor(
                        queues ? maxThreads : 0,
                        maxThreads,
                        10,
                        TimeUnit.SECONDS,
                        queues ? new LinkedBlockingQueue<>() : new SynchronousQueue<>(),
                        threads,
                        (task, closedPool) -> threads.newThread(task).start());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    public ClientConfig config() {
        return config;
    }

    /** Returns whether this client's policy has a rule. */
    public boolean follows(ClientPolicy.Rule rule) {
        return clientPolicy.has(rule);
    }

    /** Returns the current endpoints: the configured ones, unless they have been replaced. */
    public List<String> endpoints() {
        return endpoints;
    }

    /** Replaces the endpoints, or throws and keeps the current ones. */
    public void setEndpoints(List<String> newEndpoints) {
        if (channel != null) throw new IllegalStateException("the client is in-process");
        if (newEndpoints.isEmpty()) throw new IllegalArgumentException("no endpoints");
        for (Lane lane : lanes) {
            ((ConnectionPool) lane.connections()).replaceEndpoints(newEndpoints);
        }
        rememberEndpoints(newEndpoints);
    }

    private void rememberEndpoints(List<String> current) {
        endpoints = List.copyOf(current);
        hasUnixEndpoint |= current.stream().anyMatch(url -> url.strip().startsWith("unix"));
    }

    /**
     * Sets the listener for rounds in which no endpoint was reached. It must not block or throw.
     */
    public void onConnectionFailures(Consumer<List<ConnectionException>> listener) {
        failureListener = listener;
    }

    // ---- Calls

    /** Returns a unary call that has not started, with the deadline of the configuration. */
    public <ReqT, RespT> RetryingUnaryCall<ReqT, RespT> newCall(
            MethodDescriptor<ReqT, RespT> method, ReqT request, RetryPolicy policy) {
        Duration timeout = policy == RetryPolicy.PERSISTENT ? Duration.ZERO : config.callTimeout();
        var options = CallOptions.DEFAULT.withDeadline(deadlineAfter(timeout));
        return newCall(method, request, policy, new Metadata(), options);
    }

    /**
     * Returns a unary call that has not started, for example on behalf of a proxy's client.
     *
     * @param metadata sent with each attempt, in addition to this client's own; not modified
     * @param options the deadline applies to all attempts together; the executor is ignored
     */
    public <ReqT, RespT> RetryingUnaryCall<ReqT, RespT> newCall(
            MethodDescriptor<ReqT, RespT> method,
            ReqT request,
            RetryPolicy policy,
            Metadata metadata,
            CallOptions options) {
        return new RetryingUnaryCall<>(
                this, inNamespace(method), request, policy, metadata, options);
    }

    /**
     * Returns the options for a stream, whose listener runs on the connection's reader thread. In
     * an application's client, sending then never writes to the socket.
     */
    public CallOptions streamOptions() {
        return INLINE_CALLBACKS.withOption(
                GrpcClientConnection.ASYNC_WRITES, follows(SHIELDS_FROM_APPLICATION));
    }

    /** Returns whether an interrupt of the current thread cannot close a socket that it writes. */
    boolean survivesInterrupts() {
        return !Thread.currentThread().isVirtual() && !hasUnixEndpoint;
    }

    Lane lane(boolean isUrgent) {
        return isUrgent ? urgent : ordinary;
    }

    /** Returns a method that applies the namespace of the configuration to its messages. */
    public <ReqT, RespT> MethodDescriptor<ReqT, RespT> inNamespace(
            MethodDescriptor<ReqT, RespT> method) {
        return namespace.applyTo(method);
    }

    /** Returns the deadline for a timeout, or null if it is zero. */
    public static @Nullable Deadline deadlineAfter(Duration timeout) {
        return timeout.isZero()
                ? null
                : Deadline.after(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    }

    /**
     * Returns a connection for one attempt. The future fails with UNAVAILABLE once every endpoint
     * has failed. A caller that stops waiting must cancel it.
     */
    public CompletableFuture<Channel> connect(@Nullable Deadline deadline) {
        return connect(false, deadline);
    }

    /** Like {@link #connect(Deadline)}, in either lane. */
    public CompletableFuture<Channel> connect(boolean isUrgent, @Nullable Deadline deadline) {
        return limit(lane(isUrgent).connections().acquire(), deadline);
    }

    /**
     * Returns the headers for an attempt, after a login if no token is cached.
     *
     * @param needsLeader whether the RPC is useless on a member that has no leader
     */
    public CompletableFuture<Metadata> headers(
            Channel connection, boolean needsLeader, @Nullable Deadline deadline) {
        var headers = new Metadata();
        if (needsLeader && follows(REQUIRES_LEADER)) requireLeader(headers);
        config.authToken().ifPresent(token -> headers.put(TOKEN_KEY, token));
        if (login == null) return CompletableFuture.completedFuture(headers);
        return limit(
                login.token(connection)
                        .thenApply(token -> {
                            token.ifPresent(value -> headers.put(TOKEN_KEY, value));
                            return headers;
                        }),
                deadline);
    }

    /** Makes a member reject or end the RPC while it has no leader. */
    public static void requireLeader(Metadata headers) {
        if (!headers.containsKey(REQUIRE_LEADER_KEY)) headers.put(REQUIRE_LEADER_KEY, "true");
    }

    /**
     * Returns how long a caller waits for work that is retried in the background. Without a call
     * timeout, that is enough to notice a frozen member and then to use up the retry timeout.
     */
    public Duration giveUpTimeout() {
        return config.callTimeout().isZero()
                ? config.retryTimeout()
                        .plus(config.keepAliveInterval())
                        .plus(config.keepAliveTimeout())
                : config.callTimeout();
    }

    <T> CompletableFuture<T> limit(CompletableFuture<T> step, @Nullable Deadline deadline) {
        if (deadline == null || step.isDone()) return step;
        Future<?> timeout =
                schedule(
                        () -> step.completeExceptionally(timeoutStatus().asRuntimeException()),
                        deadline.timeRemaining(TimeUnit.NANOSECONDS));
        var unused = step.whenComplete((result, failure) -> timeout.cancel(false));
        return step;
    }

    /** Returns DEADLINE_EXCEEDED, with the latest failure to connect as its cause. */
    public Status timeoutStatus() {
        if (timer.isShutdown()) return Statuses.CLIENT_CLOSED;
        List<ConnectionException> failures = ordinary.connections().latestFailures();
        return Statuses.DEADLINE_EXCEEDED.withCause(failures.isEmpty() ? null : failures.getLast());
    }

    /**
     * Blocks until a future of this client completes, and returns its result.
     *
     * @throws StatusRuntimeException if the future fails or is cancelled. An interrupt cancels it
     */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            if (!future.cancel(false) && !future.isCompletedExceptionally()) return future.join();
            throw Statuses.INTERRUPTED.withCause(e).asRuntimeException();
        } catch (CancellationException e) {
            throw Status.CANCELLED
                    .withDescription("cancelled by the caller")
                    .withCause(e)
                    .asRuntimeException();
        } catch (ExecutionException e) {
            Metadata trailers = Status.trailersFromThrowable(e);
            throw Status.fromThrowable(requireNonNull(e.getCause()))
                    .asRuntimeException(trailers == null ? new Metadata() : trailers);
        }
    }

    // ---- Failures

    /** Learns from a failed attempt, so that the next one has a better member or a new token. */
    public void onFailure(Channel connection, Metadata headers, Status status) {
        boolean isLearner =
                follows(LEAVES_BAD_MEMBERS) && Statuses.text(status).equals(Statuses.LEARNER);
        if (status.getCode() == Status.Code.UNAVAILABLE
                || isLearner
                || Statuses.isFromProxy(status)) {
            avoid(connection);
        }
        // The calls in flight continue, and later ones get a new connection.
        if (connection instanceof GrpcClientConnection socket
                && socket.earlyResetCount() >= MAX_EARLY_RESETS
                && socket.isUsable()) {
            socket.shutdown();
        }
        if (login != null && isAuthRenewable(status)) login.discard(headers.get(TOKEN_KEY));
    }

    /** Sends later RPCs elsewhere, because the member behind a connection may be bad. */
    public void avoid(Channel connection) {
        ordinary.connections()
                .endpointOf(connection)
                .or(() -> urgent.connections().endpointOf(connection))
                .ifPresent(address -> lanes.forEach(lane -> lane.connections().avoid(address)));
    }

    /** Returns whether another attempt can succeed, and is safe under the policy. */
    public boolean isRetryable(Status status, RetryPolicy policy) {
        boolean failsOver = follows(LEAVES_BAD_MEMBERS);
        if (isClosed()) return false;
        if (isAuthRenewable(status)) return true;
        if (policy != RetryPolicy.PERSISTENT && isMisconfigured(status)) return false;
        String text = Statuses.text(status);
        if (text.equals(Statuses.NO_LEADER) && follows(REPORTS_MISSING_LEADER)) {
            return false;
        }
        if (text.equals(Statuses.PROPOSAL_DROPPED) || text.equals(Statuses.LEARNER)) {
            return failsOver;
        }
        if (failsOver && Statuses.isApplyBacklog(status)) return true;
        if (status.getCode() != Status.Code.UNAVAILABLE) {
            return policy == RetryPolicy.PERSISTENT
                    && (Statuses.isTemporary(status)
                            || (failsOver && Statuses.isFromProxy(status)));
        }
        // A proxy's client requires a leader in order to get this error.
        return policy != RetryPolicy.NON_IDEMPOTENT
                || (Statuses.hadNoEffect(status)
                        && (failsOver || !text.equals(Statuses.NO_LEADER)));
    }

    /**
     * Returns whether no endpoint was reached, and each for a reason that waiting does not cure.
     */
    public boolean isMisconfigured(Status status) {
        if (!follows(LEAVES_BAD_MEMBERS) || !(status.getCause() instanceof ConnectionException)) {
            return false;
        }
        List<ConnectionException> failures = ordinary.connections().latestFailures();
        return !failures.isEmpty()
                && failures.stream()
                        .allMatch(failure -> MISCONFIGURATIONS.contains(failure.reason()));
    }

    /**
     * Returns whether a failure passes with a new token.
     *
     * <p>Tokens expire, and a member that has joined from a snapshot lacks earlier ones. A change
     * to users or roles also fails the requests of clients that authenticate with a certificate.
     */
    public boolean isAuthRenewable(Status status) {
        return switch (Statuses.text(status)) {
            case Statuses.INVALID_AUTH_TOKEN, Statuses.USER_NAME_EMPTY -> login != null;
            case Statuses.AUTH_REVISION_OLD -> config.authToken().isEmpty();
            default -> false;
        };
    }

    /** Returns the backoff for the attempts of one call or stream. */
    public Backoff newBackoff() {
        return new Backoff(config);
    }

    // ---- Threads

    /** Returns the executor for tasks of the client, which may block. */
    public Executor executor() {
        return executor;
    }

    /** Logs on a thread of its own, because the application's log handlers may block. */
    public void log(System.Logger.Level level, String message) {
        logWriter.execute(() -> LOG.log(level, message));
    }

    /** Returns the executor of a lane, for short tasks that do not block. */
    public Executor tasks(boolean isUrgent) {
        return lane(isUrgent).tasks();
    }

    /** Runs a task on {@link #tasks} after a delay, or at once if the client is closed. */
    public Future<?> scheduleTask(boolean isUrgent, Runnable task, long delayNanos) {
        return schedule(() -> tasks(isUrgent).execute(task), delayNanos);
    }

    /**
     * Runs a task on the timer's thread, so it must not block. Once the client is closed, the task
     * runs at once, on any thread.
     */
    public Future<?> schedule(Runnable task, long delayNanos) {
        try {
            return timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closed) {
            return executor.submit(task);
        }
    }

    /** Returns whether this is the client of a member in this process. */
    public boolean isInProcess() {
        return channel != null;
    }

    /** Returns whether this client's member in this process has stopped or was removed. */
    public boolean isRefused() {
        return channel != null && channel.refusal().get().isPresent();
    }

    /** Returns whether this client is closed, or its member in this process has stopped. */
    public boolean isClosed() {
        return ordinary.connections().isClosed();
    }

    /** Announces {@link #close}. Calls still work, so that keys can be deleted first. */
    public void beginClose() {
        closing = true;
    }

    /** Returns whether this client {@linkplain #isClosed is closed}, or is about to be. */
    public boolean isClosing() {
        return closing || isClosed();
    }

    /** Cancels all RPCs with CANCELLED and closes the connections. Idempotent. */
    @Override
    public void close() {
        lanes.forEach(Lane::close);
        timer.shutdown();

        // The delayed tasks close sockets and fail waiting calls. They need not keep the thread.
        for (Runnable task : List.copyOf(timer.getQueue())) {
            task.run();
            timer.remove(task);
        }
        lanes.forEach(Lane::shutDownTasks);
        if (logWriter instanceof ExecutorService pool) pool.shutdown();
        executor.shutdown();
    }
}
