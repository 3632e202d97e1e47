package io.quorate.engine.service.v3.service;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import com.google.protobuf.UnknownFieldSet;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.PlatformThreadPool;
import io.quorate.api.common.Sha256;
import io.quorate.api.common.SnapshotExtensions;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.node.Kv;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.pipeline.StreamCaller;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.StorageReader;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.spi.storage.ReadView;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Streams the state store as a bbolt snapshot file in 32 KiB blobs, followed by their SHA-256
 * digest. The file is generated on the fly from one read view, so writes continue and only a few
 * pages are held on the heap.
 *
 * <p>The view retains memory and disk space, so few snapshots are sent at a time, and a client that
 * stops reading is disconnected. A sender waits for its turn on a virtual thread, and then sends on
 * a platform thread, which blocks while the client is not ready. A virtual thread would have to
 * yield after each time slice or slow disk read, and wait behind every runnable request.
 */
final class SnapshotSender extends OutputStream {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v3");
    private static final int BLOB_BYTES = 32 << 10;
    private static final int MAX_CONCURRENT_SNAPSHOTS = 2;
    private static final long POLL_MILLIS = 500;

    /** How long a client that does not require a leader waits for the member to catch up. */
    private static final long CATCH_UP_SECONDS = 2;

    /**
     * The limits that the senders of one member share.
     *
     * @param permits one for each snapshot that may be sent at a time
     * @param threads as many as there are permits
     * @param contendedStallTimeout how long a client may take to accept a blob while others wait
     * @param stallTimeout how long it may take otherwise
     */
    record Limits(
            Semaphore permits,
            PlatformThreadPool threads,
            Duration contendedStallTimeout,
            Duration stallTimeout) {
        static Limits defaults() {
            return new Limits(
                    new Semaphore(MAX_CONCURRENT_SNAPSHOTS, true),
                    new PlatformThreadPool("snapshot", MAX_CONCURRENT_SNAPSHOTS),
                    Duration.ofSeconds(5),
                    Duration.ofMinutes(5));
        }

        private boolean isStalled(long waitedNanos) {
            Duration timeout = permits.hasQueuedThreads() ? contendedStallTimeout : stallTimeout;
            return waitedNanos > timeout.toNanos();
        }
    }

    private final StorageReader storage;
    private final Kv kv;
    private final StreamCaller caller;
    private final boolean requiresQuorum;
    private final ServerCallStreamObserver<SnapshotResponse> observer;
    private final Histogram durationHistogram;
    private final Limits limits;
    private final MessageDigest sha256 = Sha256.newDigest();
    private final Thread thread = MemberScope.virtualThread().name("snapshot").unstarted(this::run);

    /** The platform thread while it sends; null otherwise. */
    private volatile @Nullable Thread sendingThread;

    private String storageVersion = "";
    private UnknownFieldSet extensions = UnknownFieldSet.getDefaultInstance();
    private long remainingBytes;

    /** Empty until this sender has a permit. */
    private byte[] blob = {};

    private int blobLength;

    private SnapshotSender(
            StorageReader storage,
            Kv kv,
            RequestContext context,
            ServerCallStreamObserver<SnapshotResponse> observer,
            Histogram durationHistogram,
            Limits limits) {
        this.storage = storage;
        this.kv = kv;
        this.caller = context.authenticateStream();
        this.requiresQuorum = context.requiresLeader();
        this.durationHistogram = durationHistogram;
        this.observer = observer;
        this.limits = limits;
    }

    /**
     * Starts sending.
     *
     * @param durationHistogram records the duration of completed transfers
     */
    static void start(
            StorageReader storage,
            Kv kv,
            RequestContext context,
            ServerCallStreamObserver<SnapshotResponse> observer,
            Histogram durationHistogram,
            Limits limits) {
        SnapshotSender sender =
                new SnapshotSender(storage, kv, context, observer, durationHistogram, limits);
        observer.setOnCancelHandler(sender::awaitEnd);
        observer.setOnReadyHandler(sender::wakeUp);
        sender.thread.start();
    }

    /** Waits for the thread, because the call is charged only until this callback returns. */
    private void awaitEnd() {
        wakeUp();
        Thread current = Thread.currentThread();
        if (current.equals(thread) || current.equals(sendingThread)) return;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            catchUp();
            acquirePermit();
            try {
                limits.threads.call(() -> {
                    sendingThread = Thread.currentThread();
                    send();
                    return true;
                });
            } finally {
                sendingThread = null;
                limits.permits.release();
            }
            observer.onCompleted();
        } catch (ClientCancelledException e) {
            LOG.log(
                    WARNING,
                    "client cancelled database snapshot",
                    LogFields.of("remaining-bytes", remainingBytes));
        } catch (ClientStalledException e) {
            LOG.log(
                    WARNING,
                    "aborted database snapshot for a stalled client",
                    LogFields.of("remaining-bytes", remainingBytes));
            observer.onError(
                    Status.RESOURCE_EXHAUSTED
                            .withDescription(
                                    "snapshot aborted because the client stopped reading; retry")
                            .asRuntimeException());
        } catch (IOException | RuntimeException | Error failure) {
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    /**
     * Waits until the state has every acknowledged write. Without a quorum, a snapshot may be all
     * that can be saved, so it is marked as stale unless the client requires a leader.
     */
    private void catchUp() {
        CompletableFuture<Void> barrier = kv.readBarrier();
        if (requiresQuorum) {
            RequestContext.await(barrier);
            return;
        }
        boolean isCurrent =
                barrier.handle((done, thrown) -> thrown == null)
                        .completeOnTimeout(false, CATCH_UP_SECONDS, TimeUnit.SECONDS)
                        .join();
        if (isCurrent) return;
        LOG.log(WARNING, "no quorum confirmed the state; the database snapshot may be stale");
        extensions =
                UnknownFieldSet.newBuilder()
                        .mergeVarintField(SnapshotExtensions.STALE_FIELD, 1)
                        .build();
    }

    private void acquirePermit() throws IOException {
        try {
            while (!limits.permits.tryAcquire(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (observer.isCancelled()) throw new ClientCancelledException();
            }
        } catch (InterruptedException e) {
            throw new InterruptedIOException("interrupted while waiting for other snapshots");
        }
    }

    private void send() throws IOException {
        blob = new byte[BLOB_BYTES];
        long start = System.nanoTime();
        try (ReadView view = storage.view()) {
            SnapshotExporter snapshot = new SnapshotExporter(view);
            storageVersion = snapshot.storageVersion().orElse("");
            BoltWriter writer = BoltWriter.plan(snapshot);
            remainingBytes = writer.sizeInBytes();
            LOG.log(
                    INFO,
                    "sending database snapshot to client",
                    LogFields.of("total-bytes", remainingBytes, "storage-version", storageVersion));
            writer.writeTo(this);
            sendBlob();
            long elapsedNanos = System.nanoTime() - start;
            durationHistogram.observeNanos(elapsedNanos);
            LOG.log(
                    INFO,
                    "successfully sent database snapshot to client",
                    LogFields.of(
                            "total-bytes",
                            writer.sizeInBytes(),
                            "took",
                            Duration.ofNanos(elapsedNanos),
                            "storage-version",
                            storageVersion));
        }
        send(sha256.digest());
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int position = offset;
        int end = offset + length;
        while (position < end) {
            int count = Math.min(end - position, blob.length - blobLength);
            System.arraycopy(bytes, position, blob, blobLength, count);
            position += count;
            blobLength += count;
            if (blobLength == blob.length) sendBlob();
        }
    }

    private void sendBlob() throws IOException {
        if (blobLength == 0) return;
        byte[] payload = blobLength == blob.length ? blob : Arrays.copyOf(blob, blobLength);
        sha256.update(payload);
        remainingBytes -= payload.length;
        // The message takes ownership of the array.
        blob = new byte[BLOB_BYTES];
        blobLength = 0;
        send(payload);
    }

    private void send(byte[] bytes) throws IOException {
        awaitReady();
        if (!caller.isRoot()) throw EtcdError.PERMISSION_DENIED.exception();
        observer.onNext(
                SnapshotResponse.newBuilder()
                        .setRemainingBytes(remainingBytes)
                        .setBlob(ZeroCopyBytes.of(bytes))
                        .setVersion(storageVersion)
                        .setUnknownFields(extensions)
                        .build());
    }

    private synchronized void awaitReady() throws IOException {
        long start = System.nanoTime();
        while (!observer.isReady()) {
            if (observer.isCancelled()) throw new ClientCancelledException();
            if (limits.isStalled(System.nanoTime() - start)) throw new ClientStalledException();
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException e) {
                throw new InterruptedIOException("interrupted while waiting for the client");
            }
        }
    }

    private synchronized void wakeUp() {
        notifyAll();
    }

    /** Thrown when the client has cancelled the call. */
    private static final class ClientCancelledException extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** Thrown when the client has not accepted a blob in time. */
    private static final class ClientStalledException extends IOException {
        private static final long serialVersionUID = 1;
    }
}
