package io.quorate.api.http.memory;

import io.grpc.MethodDescriptor;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The memory that all listeners of a server share. Thread-safe.
 *
 * <p>Connections, streams, unread input and unsent output are charged to the {@linkplain
 * MemoryBudget#connections() connections pool}. Each charge has a {@link Priority}, so that idle
 * connections cannot lock out requests, and large transfers cannot lock out health checks. Request
 * bodies are reserved in the requests pool; see {@link RequestMemory}. Clients that have not
 * authenticated get only a part of both; see {@link UnauthenticatedAllowance}.
 */
public final class ServerMemory {
    /** The message of an overload error. Clients of etcd match on this text. */
    public static final String OVERLOAD_MESSAGE = "etcdserver: too many requests";

    /** The budget of all servers in this JVM that are not given their own. */
    public static final ServerMemory DEFAULT =
            new ServerMemory(MemoryBudget.ofHeap(MemberScope.PROCESS.heapBytes()));

    /** Grants every charge. */
    public static final ServerMemory UNLIMITED =
            new ServerMemory(MemoryBudget.ofHeap(Long.MAX_VALUE / 2));

    /** How long a request waits for memory before it is rejected. */
    public static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);
    private static final int LOW_MEMORY_PERCENT = 90;

    /** How far a charge may fill the connections pool. Above 100 %, it overdraws the pool. */
    public enum Priority {
        /** Charges that have an alternative, such as waiting for the requests pool. */
        OPPORTUNISTIC(50),
        /** Connections, and requests that can stay open indefinitely. */
        LONG_LIVED(100),
        /** Large buffers that a proxy has received. They leave room for sending them on. */
        RELAYED(106),
        /** Large buffers. */
        BULK(110),
        /** Short requests and small buffers. */
        NORMAL(116),
        /** The reserve for health checks, lease renewals and recovery by an operator. */
        ESSENTIAL(120);

        private final int percent;

        Priority(int percent) {
            this.percent = percent;
        }
    }

    /** Describes the requests of an API. Implementations must be thread-safe. */
    public interface RequestClassifier {
        /** Returns whether a request for a path and query can stay open indefinitely. */
        default boolean isLongLived(String target) {
            return false;
        }

        /** Returns whether a request for a path and query may use the reserve. */
        default boolean isEssential(String target) {
            return false;
        }

        /**
         * Returns whether the responses of a gRPC method wait for memory, and may use the reserve.
         * The service must limit how many such calls send at a time.
         */
        default boolean hasEssentialResponses(MethodDescriptor<?, ?> method) {
            return false;
        }

        /**
         * Estimates the heap, in bytes, that a serialized request occupies once it is parsed.
         *
         * @throws io.grpc.StatusRuntimeException if the request exceeds a limit of its parser
         */
        default long parsedBytes(MethodDescriptor<?, ?> method, byte[] message) {
            return message.length;
        }
    }

    /**
     * Tells the listeners which clients are authenticated. This affects only who loses memory
     * first, and grants no access. A verified client certificate always counts. Implementations
     * must be thread-safe.
     */
    public interface Authenticator {
        /** Requires no credentials. */
        Authenticator NONE = new Authenticator() {};

        /**
         * Returns whether clients need credentials at this moment. If not, a client counts as
         * authenticated once it has sent a complete request. Must not block.
         */
        default boolean isEnabled() {
            return false;
        }

        /** Returns whether a request for a path and query exchanges a password for a token. */
        default boolean isLogin(String target) {
            return false;
        }

        /**
         * Verifies the credentials in the head of a request. May compute, but must not wait for
         * anything that a client controls: the connection cannot be evicted until this returns.
         *
         * @return a future with whether they are valid
         */
        default CompletableFuture<Boolean> verify(HttpRequest head) {
            return CompletableFuture.completedFuture(false);
        }
    }

    private final MemoryBudget budget;
    private final AtomicLong borrowedBytes = new AtomicLong();
    private final MemoryPool connections;
    private final MemoryPool requests;
    private final MemoryPool responses;
    private final RequestClassifier classifier;
    private final Authenticator authenticator;
    private final UnauthenticatedAllowance unauthenticated;

    /** Creates an instance that treats all requests alike. */
    public ServerMemory(MemoryBudget budget) {
        this(budget, new RequestClassifier() {});
    }

    /** Creates an instance for a server that requires no credentials. */
    public ServerMemory(MemoryBudget budget, RequestClassifier classifier) {
        this(budget, classifier, Authenticator.NONE, System::nanoTime);
    }

    /**
     * Creates an instance.
     *
     * @param nanoTime a monotonic clock, which measures how long clients keep the server waiting
     */
    public ServerMemory(
            MemoryBudget budget,
            RequestClassifier classifier,
            Authenticator authenticator,
            LongSupplier nanoTime) {
        this.budget = budget;
        this.connections = budget.connections();
        this.requests = budget.requests();
        this.responses = budget.responses();
        this.classifier = classifier;
        this.authenticator = authenticator;
        this.unauthenticated = new UnauthenticatedAllowance(connections, requests, nanoTime);
    }

    /** Charges bytes to the connections pool if they fit. Never blocks. */
    public boolean tryCharge(long bytes, Priority priority) {
        return connections.tryAcquireWithin(bytes, limitBytes(priority.percent));
    }

    /**
     * Borrows bytes from the unused part of the state share, if they fit. The borrower must be able
     * to {@link #repay} them whenever {@link #isLoanDue} returns true.
     */
    public boolean tryBorrow(long bytes) {
        if (borrowedBytes.addAndGet(bytes) <= budget.lendableStateBytes()) return true;
        repay(bytes);
        return false;
    }

    /** Returns bytes that {@link #tryBorrow} has granted. */
    public void repay(long bytes) {
        borrowedBytes.addAndGet(-bytes);
    }

    /** Returns whether the state has grown and needs some of the borrowed bytes back. */
    public boolean isLoanDue() {
        long borrowed = borrowedBytes.get();
        return borrowed > 0 && borrowed > budget.lendableStateBytes();
    }

    public long borrowedBytes() {
        return borrowedBytes.get();
    }

    /** Returns whether a charge would fit at this moment. */
    public boolean hasRoom(long bytes, Priority priority) {
        return connections.usedBytes() + bytes <= limitBytes(priority.percent);
    }

    /** Returns the pool that charges are released to. */
    public MemoryPool connections() {
        return connections;
    }

    /** Returns the pool for request bodies. */
    public MemoryPool requests() {
        return requests;
    }

    public MemoryBudget budget() {
        return budget;
    }

    public RequestClassifier classifier() {
        return classifier;
    }

    Authenticator authenticator() {
        return authenticator;
    }

    public UnauthenticatedAllowance unauthenticated() {
        return unauthenticated;
    }

    /** Returns whether the connections pool is nearly full. */
    public boolean isLow() {
        return connections.usedBytes() > limitBytes(LOW_MEMORY_PERCENT);
    }

    /** Returns whether others need the memory that a stalled request or response may hold. */
    public boolean isContended() {
        return isLow() || requests.waiterCount() > 0 || responses.waiterCount() > 0;
    }

    /**
     * Repeats a charge until it succeeds, for at most 30 s. The pool's queue is not used, because
     * it knows no priorities. The caller must hold no uncharged memory while it waits.
     *
     * @return false after the timeout or an interrupt, or once {@code cancelled} returns true
     */
    public boolean await(BooleanSupplier attempt, BooleanSupplier cancelled) {
        for (long retries = 0; !attempt.getAsBoolean(); retries++) {
            if (cancelled.getAsBoolean()) return false;
            if (retries == MAX_WAIT.dividedBy(RETRY_INTERVAL)) {
                connections.recordRejection();
                return false;
            }
            try {
                Thread.sleep(RETRY_INTERVAL);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return true;
    }

    private long limitBytes(int percent) {
        return connections.capacityBytes() / 100 * percent;
    }
}
