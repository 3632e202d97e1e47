package io.quorate.engine.auth;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.PlatformThreadPool;
import io.quorate.engine.state.model.EtcdError;

import org.springframework.security.crypto.bcrypt.BCrypt;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Hashes and verifies passwords with bcrypt. Thread-safe.
 *
 * <p>A hash deliberately takes about 100 ms of CPU time. It is therefore computed outside the apply
 * loop, on a small pool of platform threads, because CPU-bound virtual threads would starve the
 * others. Callers wait in FIFO order, and get {@code OVERLOADED} if too many are waiting or the
 * wait takes too long.
 */
public final class Passwords {
    public static final int DEFAULT_COST = 10;

    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.auth");

    public static final int MIN_COST = 4;
    public static final int MAX_COST = 31;

    /** bcrypt ignores bytes beyond this length. */
    public static final int MAX_PASSWORD_BYTES = 72;

    private static final int MAX_WAITING_CALLERS = 1024;

    /** A waiting caller holds the memory of its request, even if its client has given up. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final int cost;
    private final SecureRandom random = new SecureRandom();
    private final PlatformThreadPool threads;
    private final Semaphore idleThreads;
    private final Semaphore admittedCallers;

    /**
     * Creates a hasher.
     *
     * @param cost the bcrypt cost, where each increment doubles the time; values outside 4 to 31
     *     select the default of 10
     */
    public Passwords(int cost) {
        this(cost, PlatformThreadPool.halfOfCpus(), MAX_WAITING_CALLERS);
    }

    Passwords(int cost, int threadCount, int maxWaitingCallers) {
        boolean costIsValid = cost >= MIN_COST && cost <= MAX_COST;
        if (!costIsValid) {
            LOG.log(
                    Level.WARNING,
                    "use default bcrypt cost instead of the invalid given cost",
                    LogFields.of(
                            "min-cost",
                            MIN_COST,
                            "max-cost",
                            MAX_COST,
                            "default-cost",
                            DEFAULT_COST,
                            "given-cost",
                            cost));
        }
        this.cost = costIsValid ? cost : DEFAULT_COST;
        this.threads = new PlatformThreadPool("passwords", threadCount);
        this.idleThreads = new Semaphore(threadCount, true);
        this.admittedCallers = new Semaphore(threadCount + maxWaitingCallers);
    }

    /**
     * Returns the base64-encoded hash of a password, as stored in the Raft log.
     *
     * @throws io.quorate.engine.state.model.EtcdException {@code PASSWORD_TOO_LONG} if the password
     *     exceeds 72 bytes
     */
    public String hash(String password) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > MAX_PASSWORD_BYTES) {
            throw EtcdError.PASSWORD_TOO_LONG.exception();
        }
        String hash =
                computeOnPool(() -> BCrypt.hashpw(bytes, BCrypt.gensalt("$2a", cost, random)));
        return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
    }

    /** Returns whether a password matches a hash. */
    public boolean matches(String password, byte[] hash) {
        return computeOnPool(() -> verify(password, hash));
    }

    /** Verifies a password on the calling thread. */
    static boolean verify(String password, byte[] hash) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        String hashText = new String(hash, StandardCharsets.ISO_8859_1);
        try {
            return BCrypt.checkpw(bytes, hashText);
        } catch (IllegalArgumentException invalidHash) {
            // A client may have supplied a malformed hash, which no password matches.
            return false;
        }
    }

    <T> T computeOnPool(Supplier<T> work) {
        if (!admittedCallers.tryAcquire()) throw EtcdError.OVERLOADED.exception();
        try {
            if (!idleThreads.tryAcquire(MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
                throw EtcdError.OVERLOADED.exception();
            }
            try {
                return threads.call(work::get);
            } finally {
                idleThreads.release();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw EtcdError.CANCELED.exception();
        } finally {
            admittedCallers.release();
        }
    }
}
