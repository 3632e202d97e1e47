package io.quorate.plugin.s3;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.utils.SdkAutoCloseable;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Limits the wait for credentials, which the SDK's timeout for a call does not cover. While their
 * renewal is slow or fails, calls use the previous credentials until those expire. Thread-safe.
 */
final class BoundedCredentials implements AwsCredentialsProvider, AutoCloseable {
    private final AwsCredentialsProvider source;
    private final Duration timeout;
    private volatile @Nullable AwsCredentials latest;

    // Guarded by this.
    private CompletableFuture<AwsCredentials> lookup = new CompletableFuture<>();
    private long lookupStartNanos;

    BoundedCredentials(AwsCredentialsProvider source, Duration timeout) {
        this.source = source;
        this.timeout = timeout;
        lookup.cancel(false);
    }

    @Override
    public AwsCredentials resolveCredentials() {
        CompletableFuture<AwsCredentials> current;
        long elapsedNanos;
        synchronized (this) {
            if (lookup.isDone()) startLookup();
            current = lookup;
            elapsedNanos = System.nanoTime() - lookupStartNanos;
        }
        long waitNanos =
                stillValid() == null ? timeout.toNanos() : timeout.toNanos() / 10 - elapsedNanos;
        try {
            return current.get(waitNanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            return previousOrFail(String.valueOf(e.getMessage()), e);
        } catch (TimeoutException e) {
            return previousOrFail("their source has not responded within s3.timeout", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw SdkClientException.create("interrupted", e);
        }
    }

    private synchronized void startLookup() {
        lookupStartNanos = System.nanoTime();
        lookup =
                CompletableFuture.supplyAsync(
                        () -> {
                            AwsCredentials found = source.resolveCredentials();
                            latest = found;
                            return found;
                        },
                        Thread.ofPlatform().daemon().name("s3-credentials")::start);
    }

    private @Nullable AwsCredentials stillValid() {
        AwsCredentials known = latest;
        return known != null && known.expirationTime().map(Instant.now()::isBefore).orElse(true)
                ? known
                : null;
    }

    private AwsCredentials previousOrFail(String problem, Exception cause) {
        AwsCredentials previous = stillValid();
        if (previous != null) return previous;
        throw SdkClientException.create("cannot get credentials: " + problem, cause);
    }

    @Override
    public void close() {
        if (source instanceof SdkAutoCloseable closeable) closeable.close();
    }
}
