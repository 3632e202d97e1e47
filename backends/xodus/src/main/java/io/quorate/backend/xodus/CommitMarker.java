package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.ChecksummedLogFiles.corruptionError;

import io.quorate.backend.xodus.ChecksummedLogFiles.LogCapture;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.LongFunction;

/**
 * Stores and recovers the latest {@link Checkpoint} of an environment. It is in the marker file, or
 * in the trailer of the last log file if the marker says so (ADR 10).
 *
 * <p>Recovery discards a checkpoint only if it is tentative and its last file does not match it.
 * The previous checkpoint is never discarded, unless an offline restore accepts a prefix.
 *
 * <p>One thread at a time may advance the marker, and any thread may read it.
 */
final class CommitMarker {
    private final FileIo io;
    private final LongFunction<Path> logFileAt;
    private final Checkpoint.Area markerFile;

    /** The latest checkpoint, wherever it is stored. */
    private volatile Checkpoint checkpoint;

    /** The latest checkpoint in {@link #markerFile}. It names the same last file. */
    private volatile Checkpoint marker;

    /** The latest sequence number in the trailer, if the marker has one. */
    private volatile long trailerSequence;

    private CommitMarker(
            FileIo io,
            LongFunction<Path> logFileAt,
            Checkpoint.Area markerFile,
            Checkpoint marker) {
        this.io = io;
        this.logFileAt = logFileAt;
        this.markerFile = markerFile;
        this.marker = marker;
        this.checkpoint = marker;
    }

    /**
     * Writes and syncs the marker file of an empty environment.
     *
     * @param logFileAt maps the first address of a log file to its path
     */
    static CommitMarker create(
            FileIo io,
            LongFunction<Path> logFileAt,
            Checkpoint.Area markerFile,
            XodusSettings settings)
            throws IOException {
        var first = new Checkpoint(1, settings.fileBytes(), settings.pageBytes(), 0, 0, 0, false);
        markerFile.initialize(first);
        markerFile.channel().sync(true);
        return new CommitMarker(io, logFileAt, markerFile, first);
    }

    /** Reads a marker file, and confirms or discards a tentative checkpoint. */
    static CommitMarker open(
            FileIo io,
            LongFunction<Path> logFileAt,
            Checkpoint.Area markerFile,
            XodusSettings settings)
            throws IOException {
        Checkpoint.Slots slots = markerFile.read();
        var commitMarker = new CommitMarker(io, logFileAt, markerFile, slots.latest());
        commitMarker.recoverCheckpoint(slots, settings.acceptsPrefix());
        return commitMarker;
    }

    Checkpoint checkpoint() {
        return checkpoint;
    }

    /** Returns whether later checkpoints than that of the marker file may be in a trailer. */
    boolean hasTrailer() {
        return marker.hasTrailer();
    }

    private void recoverCheckpoint(Checkpoint.Slots markers, boolean acceptsPrefix)
            throws IOException {
        marker = recover(markerFile, markers);
        checkpoint = marker;
        if (!marker.hasTrailer()) return;
        requireTailExists(marker);
        Path path = logFileAt.apply(tailAddress(marker.highAddress()));
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ_WRITE)) {
            var trailer =
                    ChecksummedFile.trailer(channel, path, marker.fileBytes(), marker.pageBytes());
            Checkpoint latest =
                    acceptsPrefix ? latestIntact(trailer.read()) : recover(trailer, trailer.read());
            trailerSequence = latest.sequence();
            if (latest.highAddress() > marker.highAddress()) checkpoint = latest;
        }
    }

    /**
     * Returns the latest checkpoint of an area, durably confirmed. If that is tentative and its
     * data is incomplete, reverts to the previous one. Only the last file can be torn: the other
     * files and all directory entries were synced before the checkpoint was written.
     */
    private Checkpoint recover(Checkpoint.Area area, Checkpoint.Slots slots) throws IOException {
        Checkpoint latest = slots.latest();
        if (!slots.confirmed()) {
            requireTailExists(latest);
            try {
                verifyAndSyncTail(latest);
            } catch (StorageException.CorruptionException e) {
                Checkpoint previous = slots.previous();
                // A marker with a trailer is written after its data is durable.
                if (previous == null || latest.hasTrailer()) throw e;
                requireTailExists(previous);
                verifyAndSyncTail(previous);
                // Later writes reuse the discarded addresses, and could match the checksum again.
                area.eraseTentative(latest);
                latest = previous;
            }
            area.tryConfirm(latest);
        }
        // A killed process may also have left a confirmed checkpoint in the page cache only.
        area.channel().sync(false);
        return latest;
    }

    /** In a copy of a running member, the trailer was read later than the data that it covers. */
    private Checkpoint latestIntact(Checkpoint.Slots trailer) throws IOException {
        if (isIntact(trailer.latest())) return trailer.latest();
        Checkpoint previous = trailer.previous();
        return previous != null && isIntact(previous) ? previous : marker;
    }

    private boolean isIntact(Checkpoint candidate) throws IOException {
        try {
            openTail(candidate).close();
            return true;
        } catch (StorageException.CorruptionException e) {
            return false;
        }
    }

    void requireTailExists(Checkpoint candidate) throws IOException {
        Path path = logFileAt.apply(tailAddress(candidate.highAddress()));
        if (!io.exists(path)) throw corruptionError(path + " is missing");
    }

    private void verifyAndSyncTail(Checkpoint candidate) throws IOException {
        ChecksummedFile tail = openTail(candidate);
        try {
            // A killed process may have left the data in the page cache only.
            tail.sync();
        } finally {
            tail.close();
        }
    }

    ChecksummedFile openTail(Checkpoint candidate) throws IOException {
        long address = tailAddress(candidate.highAddress());
        return ChecksummedFile.openTail(
                io,
                logFileAt.apply(address),
                checkpoint.fileBytes(),
                checkpoint.pageBytes(),
                candidate.highAddress() - address,
                candidate.tailCrc());
    }

    /** Returns the address of the file that contains the last byte before {@code highAddress}. */
    long tailAddress(long highAddress) {
        return highAddress == 0
                ? 0
                : (highAddress - 1) / checkpoint.fileBytes() * checkpoint.fileBytes();
    }

    /**
     * Syncs the last file of a log whose data has been written, and stores its checkpoint.
     *
     * @param sameFiles whether no file has been filled or removed since the last checkpoint
     * @param useTrailer whether this and later checkpoints may go to the trailer
     * @return whether the checkpoint went to the marker file, where it is durably confirmed
     */
    boolean advance(LogCapture state, boolean sameFiles, boolean useTrailer) throws IOException {
        ChecksummedFile tail = Objects.requireNonNull(state.tail());
        boolean hasTrailer =
                marker.hasTrailer()
                        && tailAddress(marker.highAddress()) == tailAddress(state.highAddress());
        if (useTrailer && hasTrailer && sameFiles) {
            commitToTrailer(toCheckpoint(state, trailerSequence + 1, false), tail);
            return false;
        }
        if (useTrailer && !hasTrailer) {
            // Recovery ignores it until the marker refers to it.
            tail.trailer().initialize(toCheckpoint(state, 1, false));
        }
        commitToMarkerFile(toCheckpoint(state, marker.sequence() + 1, useTrailer), tail);
        if (!hasTrailer) trailerSequence = 1;
        return true;
    }

    private Checkpoint toCheckpoint(LogCapture state, long sequence, boolean hasTrailer) {
        return new Checkpoint(
                sequence,
                marker.fileBytes(),
                marker.pageBytes(),
                state.highAddress(),
                state.tailCrc(),
                state.fullFileCount(),
                hasTrailer);
    }

    private void commitToMarkerFile(Checkpoint next, ChecksummedFile tail) throws IOException {
        tail.sync();
        markerFile.writeConfirmed(next);
        markerFile.channel().sync(false);
        marker = next;
        checkpoint = next;
    }

    /**
     * Invalidates the previous marker. If the current one's slot were lost, it would hide all
     * commits of the last file.
     */
    void overwritePreviousMarker() throws IOException {
        try {
            markerFile.overwritePrevious(marker);
        } catch (FileIo.DiskFullException e) {
            // The commit is durable, and the marker has two copies.
        }
    }

    /**
     * Syncs the data together with a tentative checkpoint. The confirmation that follows becomes
     * durable with the next checkpoint.
     */
    private void commitToTrailer(Checkpoint next, ChecksummedFile tail) throws IOException {
        Checkpoint.Area trailer = tail.trailer();
        trailer.writeTentative(next);
        try {
            tail.sync();
        } catch (IOException e) {
            // After a failed fsync, the page cache can hold data that will never reach the disk.
            // The next open must not accept the checkpoint on the basis of that data.
            try {
                trailer.eraseTentative(next);
            } catch (IOException eraseFailure) {
                e.addSuppressed(eraseFailure);
            }
            throw e;
        }
        checkpoint = next;
        trailerSequence = next.sequence();
        trailer.tryConfirm(next);
    }

    void close() throws IOException {
        markerFile.channel().close();
    }
}
