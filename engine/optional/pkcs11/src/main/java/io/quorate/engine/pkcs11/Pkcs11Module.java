package io.quorate.engine.pkcs11;

import static io.quorate.api.optional.TokenKeys.MAX_CONCURRENT_SIGNATURES;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.SignatureException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * A PKCS #11 library. Its state belongs to the process, so there is one instance per file. A pool
 * of platform threads makes all calls, and callers wait with a timeout. Thread-safe.
 *
 * <p>After a failure, the library is reset and the signature is tried once more. Many libraries
 * find a token or a new key only after a reset. A remote client can cause failures, so resets are
 * at least {@link #RESET_INTERVAL_SECONDS} apart.
 */
final class Pkcs11Module {
    private static final Map<Path, Pkcs11Module> MODULES = new ConcurrentHashMap<>();
    private static final int TIMEOUT_SECONDS = 10;
    private static final int RESET_INTERVAL_SECONDS = 5;
    private static final int MAX_WAITING_SIGNATURES = 4096;

    private final ThreadPoolExecutor executor =
            new ThreadPoolExecutor(
                    MAX_CONCURRENT_SIGNATURES,
                    MAX_CONCURRENT_SIGNATURES,
                    60,
                    SECONDS,
                    new LinkedBlockingQueue<>(MAX_WAITING_SIGNATURES),
                    Thread.ofPlatform().daemon().name("pkcs11-", 0).stackSize(8 << 20).factory());

    private final TokenSessions sessions;

    /** Shared by signatures, and exclusive for a reset. */
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    /** When the latest reset ended, or the first use began. Written under the exclusive lock. */
    private volatile long resetNanos = System.nanoTime();

    /** Whether a caller has timed out since the last operation ended. */
    private volatile boolean stalled;

    private Pkcs11Module(Path library) {
        sessions = new TokenSessions(new Cryptoki(library));
        executor.allowCoreThreadTimeOut(true);
    }

    /** Signs a message, and returns the signature in the JCA's format. */
    static byte[] sign(Pkcs11Key key, SignatureRequest request) throws SignatureException {
        Path library = key.uri().module();
        String prefix = "PKCS #11 module " + library + ": ";
        try {
            return MODULES.computeIfAbsent(library.toRealPath(), Pkcs11Module::new)
                    .signOnPool(key, request);
        } catch (IOException e) {
            throw new SignatureException(prefix + "cannot find the file; check module-path", e);
        } catch (ExecutionException e) {
            throw new SignatureException(prefix + requireNonNull(e.getCause()).getMessage(), e);
        } catch (TimeoutException | RejectedExecutionException | InterruptedException e) {
            if (e instanceof InterruptedException) Thread.currentThread().interrupt();
            throw new SignatureException(prefix + "no response in time; check the token", e);
        }
    }

    private byte[] signOnPool(Pkcs11Key key, SignatureRequest request)
            throws ExecutionException, InterruptedException, TimeoutException {
        if (stalled && executor.getActiveCount() == MAX_CONCURRENT_SIGNATURES) {
            throw new TimeoutException();
        }
        Future<byte[]> result = executor.submit(() -> signOrReset(key, request));
        try {
            return result.get(TIMEOUT_SECONDS, SECONDS);
        } catch (TimeoutException e) {
            stalled = true;
            throw e;
        } finally {
            result.cancel(false);
        }
    }

    private byte[] signOrReset(Pkcs11Key key, SignatureRequest request)
            throws GeneralSecurityException, InterruptedException {
        long previousReset = resetNanos;
        try {
            return signOnce(key, request);
        } catch (KeyException e) {
            resetIfDue();
            // Another thread may have reset the library, after a failure with the same cause.
            if (resetNanos == previousReset) throw e;
            return signOnce(key, request);
        } finally {
            stalled = false;
        }
    }

    private byte[] signOnce(Pkcs11Key key, SignatureRequest request)
            throws GeneralSecurityException, InterruptedException {
        lock.readLock().lock();
        try {
            return sessions.sign(key, request);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Gives up if a signature hangs, so that the other sessions can continue. */
    private void resetIfDue() throws InterruptedException {
        if (!isResetDue() || !lock.writeLock().tryLock(TIMEOUT_SECONDS, SECONDS)) return;
        try {
            if (!isResetDue()) return;
            sessions.reset();
            resetNanos = System.nanoTime();
        } finally {
            lock.writeLock().unlock();
        }
    }

    private boolean isResetDue() {
        return System.nanoTime() - resetNanos >= SECONDS.toNanos(RESET_INTERVAL_SECONDS);
    }
}
