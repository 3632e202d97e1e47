package io.quorate.engine.node;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.metrics.SnapshotMetrics;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.snapshot.NewerClusterException;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Streams snapshots of the state store to and from peers, and reports the outcomes to the Raft
 * loop. Thread-safe.
 */
final class SnapshotTransfers {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long memberId;
    private final SnapshotFormat snapshotFormat;
    private final Function<LogPosition, SnapshotInstaller> beginInstall;
    private final Consumer<RaftEvent> raftEventSink;
    private final Consumer<Throwable> onFailure;
    private final DiskSpaceMonitor diskMonitor;
    private final BooleanSupplier isPaused;
    private final SnapshotMetrics metrics;
    private final LongSupplier nanoTime;
    private final Semaphore snapshotPermit = new Semaphore(1);

    /** Decodes and validates the message that precedes a snapshot's data. */
    interface Header {
        Message decode() throws IOException;
    }

    /**
     * Creates the component.
     *
     * @param beginInstall stages a snapshot in the state store
     * @param onFailure stops the member if the cluster is too new for this build
     * @param isPaused whether this member has no room for more data
     */
    SnapshotTransfers(
            long memberId,
            SnapshotFormat snapshotFormat,
            Function<LogPosition, SnapshotInstaller> beginInstall,
            Consumer<RaftEvent> raftEventSink,
            Consumer<Throwable> onFailure,
            DiskSpaceMonitor diskMonitor,
            BooleanSupplier isPaused,
            SnapshotMetrics metrics,
            LongSupplier nanoTime) {
        this.memberId = memberId;
        this.snapshotFormat = snapshotFormat;
        this.beginInstall = beginInstall;
        this.raftEventSink = raftEventSink;
        this.onFailure = onFailure;
        this.diskMonitor = diskMonitor;
        this.isPaused = isPaused;
        this.metrics = metrics;
        this.nanoTime = nanoTime;
    }

    /**
     * Starts sending a snapshot. The transport closes the view.
     *
     * @param header the encoded message
     */
    void send(Transport transport, Message message, byte[] header, ReadView view) {
        long to = message.to();
        // The callback must not retain the message, whose data may be a whole v2 store.
        Map<String, Object> fields = logFields(to, message.requireSnapshot());
        LOG.log(INFO, "sending database snapshot", fields);
        SnapshotMetrics.Transfer transfer = metrics.startSend(to);
        long start = nanoTime.getAsLong();
        transport
                .sendSnapshot(to, header, new ViewBody(view, snapshotFormat))
                .whenComplete((done, thrown) -> {
                    transfer.end(thrown == null, nanoTime.getAsLong() - start);
                    if (thrown == null) {
                        LOG.log(INFO, "sent database snapshot", fields);
                    } else {
                        var failure = new LinkedHashMap<>(fields);
                        failure.put("error", String.valueOf(thrown.getMessage()));
                        LOG.log(WARNING, "failed to send database snapshot", failure);
                    }
                    raftEventSink.accept(new RaftEvent.SnapshotSent(to, thrown == null));
                });
    }

    /**
     * Stages a snapshot and offers it to Raft. Receives one at a time, because the state store
     * supports only one open installer.
     *
     * @return a future that completes when the snapshot is installed or ignored
     */
    CompletableFuture<Void> receive(long from, Header header, InputStream body) throws IOException {
        if (isPaused.getAsBoolean()) {
            throw new IOException("the member is out of disk space or memory; see its log");
        }
        if (!snapshotPermit.tryAcquire()) {
            throw new IOException("another snapshot is being received; retry later");
        }
        CompletableFuture<Void> outcome = null;
        SnapshotMetrics.Transfer transfer = metrics.startReceive(from);
        long start = nanoTime.getAsLong();
        try {
            outcome = stageSnapshot(from, header.decode(), body);
        } catch (StorageException e) {
            // The sender will retry.
            if (e instanceof StorageException.NoSpaceException noSpace) {
                diskMonitor.onNoSpace(DiskSpaceMonitor.Component.SNAPSHOT, noSpace);
            }
            throw new IOException("cannot store the snapshot: " + e.getMessage(), e);
        } finally {
            if (outcome == null) {
                transfer.end(false, nanoTime.getAsLong() - start);
                snapshotPermit.release();
            }
        }
        return outcome.whenComplete((done, thrown) -> {
            long nanos = nanoTime.getAsLong() - start;
            transfer.end(thrown == null, nanos);
            if (thrown == null) metrics.recordSave(nanos);
            snapshotPermit.release();
        });
    }

    private CompletableFuture<Void> stageSnapshot(long from, Message message, InputStream body)
            throws IOException {
        LOG.log(INFO, "receiving database snapshot", logFields(from, message.requireSnapshot()));
        LogPosition position =
                new LogPosition(
                        message.requireSnapshot().index(), message.requireSnapshot().term());
        SnapshotInstaller installer = beginInstall.apply(position);
        boolean staged = false;
        try {
            snapshotFormat.read(message.requireSnapshot(), body, installer);
            installer.prepare();
            diskMonitor.onSpaceAvailable(DiskSpaceMonitor.Component.SNAPSHOT);
            staged = true;
        } catch (NewerClusterException e) {
            onFailure.accept(
                    new StorageException.IncompatibleFormatException(
                            String.valueOf(e.getMessage())));
            throw e;
        } catch (IOException
                | StorageException.IncompatibleFormatException
                | StorageException.CorruptionException e) {
            var fields = logFields(from, message.requireSnapshot());
            fields.put("error", String.valueOf(e.getMessage()));
            LOG.log(WARNING, "failed to receive database snapshot", fields);
            throw e;
        } finally {
            if (!staged) {
                installer.close();
            }
        }
        ReceivedSnapshot receivedSnapshot =
                new ReceivedSnapshot(message, installer, new CompletableFuture<>());
        raftEventSink.accept(new RaftEvent.SnapshotReceived(receivedSnapshot));
        return receivedSnapshot
                .future()
                .thenRun(() ->
                        LOG.log(
                                INFO,
                                "received database snapshot",
                                logFields(from, message.requireSnapshot())));
    }

    private Map<String, Object> logFields(long peerId, Snapshot snapshot) {
        return LogFields.of(
                "local-member-id",
                Long.toHexString(memberId),
                "remote-peer-id",
                Long.toHexString(peerId),
                "snapshot-index",
                snapshot.index());
    }

    /** Streams a read view as a snapshot body. */
    private record ViewBody(ReadView view, SnapshotFormat snapshotFormat) implements SnapshotBody {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            snapshotFormat.write(view, out);
        }

        @Override
        public void close() {
            view.close();
        }
    }
}
