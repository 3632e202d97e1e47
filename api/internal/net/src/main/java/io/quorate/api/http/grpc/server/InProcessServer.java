package io.quorate.api.http.grpc.server;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.client.NotProcessedException;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.RequestMemory;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;

/**
 * Serves clients in the same process, by joining each client call to the call of its handler. The
 * handlers, the size limits and the memory budget are those of a socket. Thread-safe.
 */
public final class InProcessServer {
    /** Whether the thread that starts a unary call then waits, and so could run the handler. */
    public static final CallOptions.Key<Boolean> CALLER_WAITS =
            CallOptions.Key.createWithDefault("io.quorate.callerWaits", false);

    /** Whether the handler must run even while the application occupies all carrier threads. */
    public static final CallOptions.Key<Boolean> PLATFORM_THREADS =
            CallOptions.Key.createWithDefault("io.quorate.platformThreads", false);

    /** About a millisecond of calls on the caller's thread. */
    private static final int CALLS_PER_YIELD = 256;

    private static final int PERMITS = Integer.MAX_VALUE;
    private static final String STOPPED = "the server has stopped";
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.http");

    private final MemberScope scope = MemberScope.current();

    /** Idle threads exit, so it needs no shutdown. */
    private final Executor platformThreads =
            new ThreadPoolExecutor(
                    0,
                    Integer.MAX_VALUE,
                    100,
                    TimeUnit.MILLISECONDS,
                    new SynchronousQueue<>(),
                    MemberScope.daemonThread("grpc-in-process").factory());

    private final GrpcServer server;
    private final BiPredicate<Object, Metadata> mayRunOnCaller;

    /** The calls whose handlers have not finished. Each holds one permit. */
    private final Map<InProcessCall<?, ?>, Connection> calls = new ConcurrentHashMap<>();

    private final Semaphore active = new Semaphore(PERMITS);

    /**
     * Creates an instance for a server, which the caller must stop, and then {@link #abort}.
     *
     * @param mayRunOnCaller returns whether the handler of a request is quick, and tolerates
     *     interrupts. Must be thread-safe
     */
    public InProcessServer(GrpcServer server, BiPredicate<Object, Metadata> mayRunOnCaller) {
        this.server = server;
        this.mayRunOnCaller = mayRunOnCaller;
    }

    /** Returns a new connection, which holds no resources while it has no calls. */
    public Connection connect(GrpcClientSettings settings) {
        return new Connection(settings);
    }

    /** The calls of one client, which share the server's memory fairly with other connections. */
    public final class Connection extends Channel {
        private final GrpcClientSettings settings;
        private final ConnectionMemory account = new ConnectionMemory(server.settings().memory());
        private volatile @Nullable Status closeStatus;

        private Connection(GrpcClientSettings settings) {
            this.settings = settings;
        }

        /** Returns the server of this connection. */
        public InProcessServer server() {
            return InProcessServer.this;
        }

        @Override
        public <ReqT, RespT> ClientCall<ReqT, RespT> newCall(
                MethodDescriptor<ReqT, RespT> method, CallOptions options) {
            return new InProcessCall<>(this, settings, method, options);
        }

        @Override
        public String authority() {
            return "localhost";
        }

        /** Fails all present and future calls. */
        public void close(Status status) {
            closeStatus = status;
            calls.forEach((call, owner) -> {
                if (owner.equals(this)) call.fail(status);
            });
        }

        /** Charges a call to the server's memory, or throws {@code StatusRuntimeException}. */
        InProcessServerCall<?, ?> admit(
                InProcessCall<?, ?> client, String methodName, CallOptions options) {
            Deadline deadline = options.getDeadline();
            if (deadline != null && deadline.isExpired()) {
                throw InProcessServerCall.DEADLINE_EXCEEDED.asRuntimeException();
            }
            String path = "/" + methodName;
            MethodRegistry methods = server.methods();
            ServerMethodDefinition<?, ?> definition =
                    methods.findByPath(path)
                            .orElseThrow(
                                    () -> methods.unimplementedStatus(path).asRuntimeException());
            RequestMemory memory =
                    RequestMemory.tryAdmit(
                            account,
                            path,
                            StreamOpener.callBytes(definition.getMethodDescriptor()));
            if (memory == null) throw GrpcServerConnection.OVERLOADED.asRuntimeException();
            Executor executor =
                    options.getOption(PLATFORM_THREADS) ? platformThreads : server.executor();
            return new InProcessServerCall<>(
                    this, server, client, definition, executor, memory, deadline);
        }

        void register(InProcessCall<?, ?> call) {
            active.acquireUninterruptibly();
            calls.put(call, this);
            Status closed = closeStatus;
            if (closed != null) call.fail(closed);
            else if (server.isStopping())
                call.fail(NotProcessedException.unavailableStatus(STOPPED));
        }

        void unregister(InProcessCall<?, ?> call) {
            if (calls.remove(call) != null) active.release();
        }

        boolean mayRunOnCaller(Object request, Metadata headers) {
            if (!mayRunOnCaller.test(request, headers)) return false;
            // A virtual thread that polls a key would otherwise keep its carrier from the server.
            if (ThreadLocalRandom.current().nextInt(CALLS_PER_YIELD) == 0) FairYield.yieldCarrier();
            return true;
        }

        /** Maps what a handler throws as {@link GrpcServerCall} does. */
        Status statusOf(Throwable failure) {
            if (failure instanceof StatusRuntimeException || failure instanceof StatusException) {
                return Status.fromThrowable(failure);
            }
            scope.failIfFatal(failure);
            LOG.log(System.Logger.Level.ERROR, "the handler of an in-process call failed", failure);
            return Status.UNKNOWN.withDescription("Application error processing RPC");
        }
    }

    /** Ends the calls that remain after the server has stopped. */
    public void abort() {
        calls.keySet().forEach(call -> call.fail(Status.UNAVAILABLE.withDescription(STOPPED)));
    }

    /**
     * Waits until the calls of a stopping server have ended.
     *
     * @return false after the timeout or an interrupt, whose status is kept
     */
    public boolean awaitDrained(Duration timeout) {
        try {
            if (!active.tryAcquire(PERMITS, timeout.toNanos(), TimeUnit.NANOSECONDS)) return false;
            active.release(PERMITS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
