package io.quorate.engine.service.v3.service;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.convert.ZeroCopyBytes;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.ReadView;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;

/**
 * Streams the state as a bbolt snapshot file in 32 KiB blobs, followed by their SHA-256 digest. The
 * file is generated on the fly from one read view, so writes continue and only a few pages are held
 * on the heap.
 *
 * <p>Runs on its own thread, which blocks while the client is not ready. The call's callbacks only
 * wake it.
 */
final class SnapshotSender extends OutputStream {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.v3");
    private static final int BLOB_BYTES = 32 << 10;

    private final StateMachine state;
    private final ServerCallStreamObserver<SnapshotResponse> observer;
    private final Histogram duration;
    private final MessageDigest sha = BoltFile.sha256();
    private String version = "";
    private long remaining;
    private byte[] blob = new byte[BLOB_BYTES];
    private int filled;

    private SnapshotSender(
            StateMachine state,
            ServerCallStreamObserver<SnapshotResponse> observer,
            Histogram duration) {
        this.state = state;
        this.duration = duration;
        this.observer = observer;
    }

    /**
     * Starts sending.
     *
     * @param duration records the duration of completed transfers
     */
    static void start(
            StateMachine state,
            ServerCallStreamObserver<SnapshotResponse> observer,
            Histogram duration) {
        SnapshotSender sender = new SnapshotSender(state, observer, duration);
        observer.setOnCancelHandler(sender::wakeUp);
        observer.setOnReadyHandler(sender::wakeUp);
        Thread.ofVirtual().name("snapshot").start(sender::run);
    }

    private void run() {
        try {
            send();
            observer.onCompleted();
        } catch (ClientCancelledException e) {
            LOG.log(
                    WARNING,
                    "client cancelled database snapshot",
                    LogFields.of("remaining-bytes", remaining));
        } catch (IOException | RuntimeException | Error failure) {
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    private void send() throws IOException {
        long start = System.nanoTime();
        try (ReadView view = state.view()) {
            SnapshotExporter snapshot = new SnapshotExporter(view);
            version = snapshot.storageVersion().orElse("");
            BoltWriter writer = BoltWriter.plan(snapshot);
            remaining = writer.bytes();
            LOG.log(
                    INFO,
                    "sending database snapshot to client",
                    LogFields.of("total-bytes", remaining, "storage-version", version));
            writer.writeTo(this);
            sendBlob();
            long elapsedNanos = System.nanoTime() - start;
            duration.observeNanos(elapsedNanos);
            LOG.log(
                    INFO,
                    "successfully sent database snapshot to client",
                    LogFields.of(
                            "total-bytes",
                            writer.bytes(),
                            "took",
                            Duration.ofNanos(elapsedNanos),
                            "storage-version",
                            version));
        }
        send(sha.digest());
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
            int count = Math.min(end - position, blob.length - filled);
            System.arraycopy(bytes, position, blob, filled, count);
            position += count;
            filled += count;
            if (filled == blob.length) sendBlob();
        }
    }

    private void sendBlob() throws IOException {
        if (filled == 0) return;
        byte[] full = filled == blob.length ? blob : Arrays.copyOf(blob, filled);
        sha.update(full);
        remaining -= full.length;
        // The message takes ownership of the array.
        blob = new byte[BLOB_BYTES];
        filled = 0;
        send(full);
    }

    private void send(byte[] bytes) throws IOException {
        awaitReady();
        observer.onNext(
                SnapshotResponse.newBuilder()
                        .setRemainingBytes(remaining)
                        .setBlob(ZeroCopyBytes.of(bytes))
                        .setVersion(version)
                        .build());
    }

    private synchronized void awaitReady() throws IOException {
        while (!observer.isReady()) {
            if (observer.isCancelled()) throw new ClientCancelledException();
            try {
                wait();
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
}
