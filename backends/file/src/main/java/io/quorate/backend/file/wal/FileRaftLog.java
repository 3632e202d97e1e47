package io.quorate.backend.file.wal;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A {@link RaftLog} implemented as a segmented write-ahead log (WAL). See {@link WalFormat} for the
 * record format and {@link WalRecovery} for crash recovery.
 *
 * <p>{@link #append} updates the in-memory index and encodes the batch into the staging group. A
 * single writer thread takes that group, then writes and syncs it with the {@link SegmentWriter}
 * while the next group is being staged (group commit). {@link AppendCompleter} completes the
 * futures in order. A slower disk therefore leads to larger groups, and there is almost no idle
 * time between fsyncs.
 *
 * <p>If the disk is full, the batches that did not reach it are rolled back and fail with {@link
 * StorageException.NoSpaceException}. Any other write or fsync error fails the log permanently,
 * because the disk content is then unknown: after a failed fsync, the kernel may have dropped the
 * dirty pages.
 */
public final class FileRaftLog implements RaftLog {
    /** The on-disk format version. */
    private static final int FORMAT = 2;

    private static final String PLUGIN_NAME = "file";

    /** Limited because the in-memory index stores file offsets as ints. */
    private static final long MAX_BATCH_BYTES = 1 << 30;

    private final StorageEnv env;
    private final Path directory;
    private final AutoCloseable directoryLock;
    private final SegmentPreallocator preallocator;
    private final long maxCacheBytes;
    private final int maxGroupBytes;
    private final Thread writerThread;
    private final AppendCompleter completer = new AppendCompleter();

    // Confined to the writer thread, and to the opening thread before the writer starts.
    private final SegmentWriter segmentWriter;
    private WalState logState; // as of the last synced group
    private @Nullable WalGroup spareGroup;

    // The remaining fields are guarded by lock.
    private final Object lock = new Object();
    private final ArrayDeque<WalSegment> segments = new ArrayDeque<>(); // oldest first
    private WalGroup stagingGroup; // the group that the writer takes next
    // Batches that did not fit the staging group.
    private final ArrayDeque<WalBatch> backlog = new ArrayDeque<>();
    private long backlogBytes;
    // Segment space left after all staged and backlogged batches.
    private volatile long segmentFreeBytes;
    private int pendingTruncations; // staged or backlogged batches that lower the durable index
    private CompletableFuture<Void> lastFuture = CompletableFuture.completedFuture(null);
    private LogIndex index;
    private @Nullable LogIdentity identity;
    private HardState hardState;
    private long durableIndex;
    private @Nullable StorageException failure;
    private volatile boolean closing;
    private boolean closed;

    private FileRaftLog(
            StorageEnv env,
            WalSettings settings,
            AutoCloseable directoryLock,
            WalHeadMarker headMarker,
            WalRecovery.Result recoveryResult)
            throws IOException {
        this.env = env;
        this.directory = env.directory();
        this.directoryLock = directoryLock;
        this.maxCacheBytes = settings.cacheBytes();
        this.maxGroupBytes = settings.groupBytes();
        stagingGroup = new WalGroup(maxGroupBytes);
        spareGroup = new WalGroup(maxGroupBytes);
        index = recoveryResult.index();
        identity = recoveryResult.identity();
        hardState = recoveryResult.hardState();
        durableIndex = index.lastIndex();
        segments.addAll(recoveryResult.chain());
        logState = new WalState(recoveryResult);
        preallocator = createPreallocator(settings, recoveryResult);
        segmentWriter =
                new SegmentWriter(env, preallocator, headMarker, recoveryResult, this::addSegment);
        boolean durable = false;
        try {
            segmentWriter.syncRecoveredTail();
            if (segmentWriter.hasCleanTail()) segmentWriter.position(stagingGroup, logState);
            segmentFreeBytes = stagingGroup.segmentFreeBytes();
            durable = true;
        } finally {
            if (!durable) closeFiles();
        }
        preallocator.prepareAsync();
        writerThread =
                Thread.ofPlatform().daemon().name("quorate-log-writer").unstarted(this::writeLoop);
        // Allocated now, because these threads die only if the heap is exhausted.
        var died = new StorageException.FatalException("the raft log ran out of memory", null);
        writerThread.setUncaughtExceptionHandler((_, _) -> markFailed(died));
    }

    /** Opens and recovers the log in a directory, or creates a new one. */
    public static FileRaftLog open(StorageEnv env) {
        WalSettings settings = WalSettings.of(env.settings(), env.memoryBudgetBytes());
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        boolean opened = false;
        IoThread openerThread = new IoThread("quorate-log-open");
        try {
            FileRaftLog log = openerThread.call(() -> openLocked(env, settings, directoryLock));
            log.writerThread.start();
            log.completer.start(log.writerThread.getUncaughtExceptionHandler());
            opened = true;
            return log;
        } finally {
            openerThread.shutdown();
            if (!opened) DirectoryLock.release(directoryLock);
        }
    }

    private static FileRaftLog openLocked(
            StorageEnv env, WalSettings settings, AutoCloseable directoryLock) {
        Path directory = env.directory();
        try {
            if (env.acceptsLogPrefix() && WalHeadMarker.find(env.io(), directory) == null) {
                // The marker was renamed while the directory was being copied.
                WalHeadMarker.EMPTY.write(env.io(), directory, null);
            }
            WalHeadMarker head = verifyOrCreateMarkers(env.io(), directory);
            WalRecovery.Result recoveryResult =
                    WalRecovery.recover(
                            env.io(),
                            directory,
                            head,
                            settings.cacheBytes(),
                            env.acceptsLogPrefix());
            return new FileRaftLog(env, settings, directoryLock, head, recoveryResult);
        } catch (IOException e) {
            throw StorageException.of("cannot open the raft log in " + directory, e);
        }
    }

    /**
     * Verifies the marker files, or creates them. A new log writes its head marker, then its format
     * marker, then segments, so a crash cannot leave a later file without the earlier ones.
     *
     * @return the head marker
     */
    private static WalHeadMarker verifyOrCreateMarkers(FileIo io, Path directory)
            throws IOException {
        FormatMarker formatMarker = new FormatMarker(PLUGIN_NAME, StorageProvider.Part.LOG, FORMAT);
        WalHeadMarker head = WalHeadMarker.find(io, directory);
        if (FormatMarker.find(io, directory).isPresent()) {
            formatMarker.verifyOrCreate(io, directory);
            if (head == null) throw missingFileError(directory, "*.head");
            DirectoryLock.recover(io, directory);
            return head;
        }
        boolean hasWrittenSegment = head != null && !head.equals(WalHeadMarker.EMPTY);
        if (hasWrittenSegment
                || io.list(directory).stream().anyMatch(path -> WalSegment.parseId(path) != 0)) {
            throw missingFileError(directory, "STAMP");
        }
        DirectoryLock.recover(io, directory);
        if (head == null) WalHeadMarker.EMPTY.write(io, directory, null);
        formatMarker.verifyOrCreate(io, directory);
        return WalHeadMarker.EMPTY;
    }

    private static StorageException missingFileError(Path directory, String file) {
        return new StorageException.CorruptionException(
                "the Raft log in "
                        + directory
                        + " is incomplete: its "
                        + file
                        + " file is missing; restore this member from its peers or from a backup",
                null);
    }

    private SegmentPreallocator createPreallocator(
            WalSettings settings, WalRecovery.Result recoveryResult) throws IOException {
        WalSegment lastSegment = segments.peekLast();
        long highestId = 0;
        for (WalSegment segment : recoveryResult.chain()) {
            highestId = Math.max(highestId, segment.id);
        }
        for (WalSegment segment : recoveryResult.unusedSegments()) {
            highestId = Math.max(highestId, segment.id);
        }
        SegmentPreallocator newPreallocator =
                new SegmentPreallocator(
                        env.io(),
                        directory,
                        settings.segmentBytes(),
                        lastSegment == null ? 0 : lastSegment.bytes,
                        WalSegment.randomIdAbove(highestId),
                        this::markFailed);
        for (WalSegment segment : recoveryResult.unusedSegments()) newPreallocator.release(segment);
        return newPreallocator;
    }

    @Override
    public @Nullable LogIdentity identity() {
        synchronized (lock) {
            requireUsable();
            return identity;
        }
    }

    @Override
    public void initialize(LogIdentity newIdentity) {
        WalBatch batch;
        synchronized (lock) {
            requireUsable();
            if (identity != null && !identity.equals(newIdentity)) {
                throw new IllegalArgumentException(directory + " belongs to " + identity);
            }
            batch =
                    WalBatch.forControlRecord(
                            WalFormat.IDENTITY,
                            undoState(),
                            newIdentity.clusterId(),
                            newIdentity.memberId());
            identity = newIdentity;
            enqueue(batch);
        }
        IoThread.await(batch.future);
    }

    @Override
    public long baseIndex() {
        synchronized (lock) {
            requireUsable();
            return index.baseIndex();
        }
    }

    @Override
    public long baseTerm() {
        synchronized (lock) {
            requireUsable();
            return index.baseTerm();
        }
    }

    @Override
    public long lastIndex() {
        synchronized (lock) {
            requireUsable();
            return index.lastIndex();
        }
    }

    @Override
    public long durableIndex() {
        synchronized (lock) {
            requireUsable();
            return durableIndex;
        }
    }

    @Override
    public HardState hardState() {
        synchronized (lock) {
            requireUsable();
            return hardState;
        }
    }

    @Override
    public long term(long entryIndex) {
        synchronized (lock) {
            requireUsable();
            if (entryIndex != index.baseIndex()) requireInRange(entryIndex);
            return index.term(entryIndex);
        }
    }

    @Override
    public CompletableFuture<Void> append(
            List<LogEntry> entries, @Nullable HardState newHardState) {
        List<LogEntry> newEntries = List.copyOf(entries);
        long bytes = WalBatch.encodedSize(newEntries, newHardState);
        if (bytes > MAX_BATCH_BYTES) {
            throw new IllegalArgumentException(
                    "the batch has " + bytes + " bytes, but the limit is " + MAX_BATCH_BYTES);
        }
        requireSpace(bytes);
        synchronized (lock) {
            requireUsable();
            // An empty batch is durable as soon as the previous one is.
            if (newEntries.isEmpty() && newHardState == null) return lastFuture.copy();
            requireContiguous(newEntries);
            WalBatch.UndoState undoState = undoState();
            LogIndex.Suffix replacedSuffix = addToIndex(newEntries);
            WalBatch batch =
                    WalBatch.forAppend(newEntries, newHardState, bytes, undoState, replacedSuffix);
            if (newHardState != null) hardState = newHardState;
            enqueue(batch);
            return batch.future;
        }
    }

    private WalBatch.UndoState undoState() {
        return new WalBatch.UndoState(index, hardState, identity);
    }

    /**
     * Rejects a batch up front if it needs a new segment and none can be allocated. In the rare
     * case that an allocation in progress fails later, the writer rolls the batch back.
     */
    private void requireSpace(long bytes) {
        if (closing || bytes <= segmentFreeBytes) return;
        StorageException allocationFailure = preallocator.retryAndGetFailure();
        if (allocationFailure != null) throw allocationFailure;
    }

    private LogIndex.@Nullable Suffix addToIndex(List<LogEntry> newEntries) {
        if (newEntries.isEmpty()) return null;
        long firstIndex = newEntries.getFirst().index();
        LogIndex.Suffix replacedSuffix = null;
        if (index.contains(firstIndex)) {
            replacedSuffix = index.truncateSuffix(firstIndex);
            durableIndex = Math.min(durableIndex, firstIndex - 1);
        }
        for (LogEntry entry : newEntries) index.add(entry);
        index.evict(durableIndex);
        return replacedSuffix;
    }

    private void requireContiguous(List<LogEntry> newEntries) {
        if (newEntries.isEmpty()) return;
        long nextIndex = newEntries.getFirst().index();
        if (nextIndex > index.lastIndex() + 1) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " leaves a gap after " + index.lastIndex());
        }
        long lastCommitted = Math.min(hardState.commit(), index.lastIndex());
        if (nextIndex <= Math.max(index.baseIndex(), lastCommitted)) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " would replace a committed entry");
        }
        for (LogEntry entry : newEntries) {
            if (entry.index() != nextIndex++) {
                throw new IllegalArgumentException(
                        "expected entry " + (nextIndex - 1) + ", but got " + entry.index());
            }
        }
    }

    private void enqueue(WalBatch batch) {
        // The writer waits on the lock only while it is idle.
        if (isIdle()) lock.notifyAll();
        if (backlog.isEmpty() && stagingGroup.canAdd(batch.bytes)) {
            stagingGroup.add(batch, index);
        } else {
            backlog.add(batch);
            backlogBytes += batch.bytes;
        }
        segmentFreeBytes = stagingGroup.segmentFreeBytes() - backlogBytes;
        if (batch.truncatesLog()) pendingTruncations++;
        lastFuture = batch.future;
    }

    private boolean isIdle() {
        return stagingGroup.isEmpty() && backlog.isEmpty();
    }

    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        List<LogEntry> entries = new ArrayList<>();
        List<WalEntryReader.EntryLocation> locations = new ArrayList<>();
        synchronized (lock) {
            requireUsable();
            if (from >= toExclusive) return List.of();
            requireInRange(from);
            requireInRange(toExclusive - 1);
            long totalBytes = 0;
            for (long i = from; i < toExclusive; i++) {
                totalBytes += index.dataLength(i);
                if (totalBytes > maxBytes && i > from) break;
                LogEntry cachedEntry = index.cached(i);
                entries.add(cachedEntry);
                if (cachedEntry == null) {
                    locations.add(WalEntryReader.EntryLocation.of(index, i, (int) (i - from)));
                }
            }
            for (WalEntryReader.EntryLocation location : locations) location.segment().retain();
        }
        try {
            WalEntryReader.read(locations, entries);
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            synchronized (lock) {
                // A close does not wait for readers, and may have closed the file.
                requireUsable();
            }
            throw markFailed(e);
        } finally {
            for (WalEntryReader.EntryLocation location : locations) location.segment().release();
        }
        return entries;
    }

    @Override
    public void compact(long newBaseIndex) {
        synchronized (lock) {
            requireUsable();
            if (newBaseIndex <= index.baseIndex()) return;
            requireInRange(newBaseIndex);
            if (newBaseIndex > durableIndex) {
                throw new IllegalArgumentException(
                        "cannot compact to "
                                + newBaseIndex
                                + ": the durable index is "
                                + durableIndex);
            }
            index.truncatePrefix(newBaseIndex);
            enqueue(
                    WalBatch.forControlRecord(
                            WalFormat.BASE, undoState(), newBaseIndex, index.baseTerm()));
        }
    }

    @Override
    public void reset(long newBaseIndex, long term) {
        WalBatch batch;
        synchronized (lock) {
            requireUsable();
            batch = WalBatch.forControlRecord(WalFormat.RESET, undoState(), newBaseIndex, term);
            index = new LogIndex(maxCacheBytes, newBaseIndex, term);
            hardState = withCommitAtLeast(hardState, newBaseIndex);
            durableIndex = newBaseIndex;
            enqueue(batch);
        }
        IoThread.await(batch.future);
    }

    static HardState withCommitAtLeast(HardState state, long commit) {
        if (state.commit() >= commit) return state;
        return new HardState(state.term(), state.vote(), commit);
    }

    @Override
    public long sizeOnDisk() {
        synchronized (lock) {
            requireUsable();
            long sum = preallocator.idleBytes();
            for (WalSegment segment : segments) sum += segment.bytes;
            return sum;
        }
    }

    @Override
    public long memoryBytes() {
        synchronized (lock) {
            requireUsable();
            // The group that is being written has about the same size as the staging group.
            return index.memoryBytes() + 2L * stagingGroup.capacityBytes();
        }
    }

    @Override
    public void close() {
        synchronized (lock) {
            if (closing) return;
            closing = true;
            lock.notifyAll();
        }
        if (Thread.currentThread() != writerThread) joinUninterruptibly(writerThread);
        completer.close();
        try {
            closeFiles();
        } catch (IOException e) {
            throw StorageException.of("cannot close the raft log in " + directory, e);
        } finally {
            synchronized (lock) {
                closed = true;
            }
            DirectoryLock.release(directoryLock);
        }
    }

    private void closeFiles() throws IOException {
        preallocator.close();
        for (WalSegment segment : segments) segment.close();
        segmentWriter.close();
    }

    /** Waits uninterruptibly for a thread to exit, preserving the caller's interrupt status. */
    static void joinUninterruptibly(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    private void requireUsable() {
        if (closing || closed) throw new StorageException.ClosedException("raft log " + directory);
        if (failure != null) throw failure;
    }

    private void requireInRange(long entryIndex) {
        if (!index.contains(entryIndex)) {
            throw new IllegalArgumentException(
                    "entry "
                            + entryIndex
                            + " is out of range ("
                            + index.baseIndex()
                            + ", "
                            + index.lastIndex()
                            + "]");
        }
    }

    // ---- writer thread ----

    private void writeLoop() {
        WalGroup nextGroup = null;
        while (nextGroup != null || awaitWork()) nextGroup = commitGroup(nextGroup);
    }

    /** Waits until there is something to write. Returns false once the log is closing and idle. */
    private boolean awaitWork() {
        synchronized (lock) {
            while (isIdle() && !closing) waitOnLock();
            return !isIdle();
        }
    }

    private void waitOnLock() {
        try {
            lock.wait();
        } catch (InterruptedException e) {
            // This thread is private, so an interrupt can only be accidental. Ignore it.
            Thread.interrupted();
        }
    }

    /** Seals and returns the staging group, and starts a new one at its end offset. */
    private WalGroup takeStagedGroup() {
        WalGroup writeGroup = stagingGroup;
        writeGroup.seal();
        stagingGroup = Objects.requireNonNull(spareGroup);
        spareGroup = null;
        stagingGroup.open(
                writeGroup.segment(),
                writeGroup.end(),
                writeGroup.number() + 1,
                writeGroup.logState());
        stageBacklog();
        return writeGroup;
    }

    private void stageBacklog() {
        while (!backlog.isEmpty() && stagingGroup.canAdd(backlog.peek().bytes)) {
            backlogBytes -= backlog.peek().bytes;
            stagingGroup.add(backlog.poll(), index);
        }
        segmentFreeBytes = stagingGroup.segmentFreeBytes() - backlogBytes;
    }

    /**
     * Writes and syncs a group, or only obtains the next group if the argument is null. Returns the
     * next group to write, or null if there is none.
     */
    private @Nullable WalGroup commitGroup(@Nullable WalGroup group) {
        List<WalBatch> batches = group == null ? List.of() : group.batches();
        try {
            if (group == null) return takeNextGroup();
            segmentWriter.writeAndSync(group);
            return completeGroup(group);
        } catch (StorageException.NoSpaceException e) {
            rollBack(batches, e);
            return null;
        } catch (StorageException e) {
            failAll(batches, e);
            return null;
        } catch (IOException e) {
            failAll(
                    batches,
                    StorageException.of("cannot write to the raft log in " + directory, e));
            return null;
        } catch (RuntimeException | Error e) {
            failAll(
                    batches,
                    new StorageException.FatalException("the raft log writer failed: " + e, e));
            return null;
        }
    }

    private WalGroup takeNextGroup() throws IOException {
        synchronized (lock) {
            if (failure != null) throw failure;
            if (!stagingGroup.isEmpty()) return takeStagedGroup();
        }
        return openStagingGroup();
    }

    /**
     * Assigns a file position to the staging group, which has none after an error or when the next
     * batch does not fit the segment. First invalidates the remains of a failed group, or rolls to
     * a new segment, as needed.
     */
    private WalGroup openStagingGroup() throws IOException {
        segmentWriter.invalidateFailedGroup();
        long neededBytes;
        synchronized (lock) {
            neededBytes = backlog.peek().bytes;
        }
        segmentWriter.rollIfNeeded(neededBytes, logState);
        synchronized (lock) {
            segmentWriter.position(stagingGroup, logState);
            stagingGroup.reserve(neededBytes);
            stageBacklog();
            return takeStagedGroup();
        }
    }

    private void addSegment(WalSegment segment) {
        synchronized (lock) {
            segments.add(segment);
        }
    }

    /**
     * Advances the durable index after an fsync, completes the group's futures and releases
     * compacted segments. Returns the next group if one is staged.
     */
    private @Nullable WalGroup completeGroup(WalGroup syncedGroup) {
        List<WalBatch> batches = syncedGroup.batches();
        segmentWriter.advancePast(syncedGroup);
        List<WalSegment> releasedSegments = new ArrayList<>();
        WalGroup nextGroup = null;
        boolean moreToWrite;
        synchronized (lock) {
            syncedGroup.updateMaxIndexes(segments);
            logState = syncedGroup.logState();
            durableIndex = logState.lastIndex();
            pendingTruncations -= syncedGroup.truncationCount();
            if (pendingTruncations > 0) applyPendingTruncations();
            index.evict(durableIndex);
            while (segments.size() > 1 && segments.peek().maxIndex <= logState.baseIndex()) {
                releasedSegments.add(segments.poll());
            }
            syncedGroup.clear();
            spareGroup = syncedGroup;
            moreToWrite = !isIdle();
            if (failure == null && !stagingGroup.isEmpty()) nextGroup = takeStagedGroup();
        }
        if (moreToWrite) completer.completeAsync(batches, null);
        else completer.complete(batches, null);
        for (WalSegment segment : releasedSegments) {
            segment.runWhenUnreferenced(() -> preallocator.release(segment));
        }
        return nextGroup;
    }

    /** Lowers the durable index for pending batches that replace entries which were just synced. */
    private void applyPendingTruncations() {
        for (WalBatch batch : pendingBatches()) {
            if (batch.controlKind == WalFormat.RESET) {
                durableIndex = batch.controlValues[0];
            } else if (batch.replacedSuffix != null) {
                durableIndex = Math.min(durableIndex, batch.entries.getFirst().index() - 1);
            }
        }
    }

    /** Returns the batches that the writer has not taken yet, oldest first. */
    private List<WalBatch> pendingBatches() {
        List<WalBatch> pending = new ArrayList<>(stagingGroup.batches());
        pending.addAll(backlog);
        return pending;
    }

    /** Rolls back all batches that are not on disk, newest first, and fails their futures. */
    private void rollBack(List<WalBatch> batches, StorageException.NoSpaceException cause) {
        List<WalBatch> failedBatches;
        synchronized (lock) {
            failedBatches = drainPending(batches);
            for (WalBatch batch : failedBatches.reversed()) undo(batch);
            durableIndex = index.lastIndex();
            segmentFreeBytes = segmentWriter.freeBytes();
            lastFuture = CompletableFuture.completedFuture(null);
        }
        completer.complete(failedBatches, cause);
    }

    /**
     * Removes all pending batches and returns them, preceded by the given in-flight batches. The
     * staging group is left without a file position.
     */
    private List<WalBatch> drainPending(List<WalBatch> inFlightBatches) {
        List<WalBatch> drainedBatches = new ArrayList<>(inFlightBatches);
        drainedBatches.addAll(pendingBatches());
        stagingGroup.clear();
        if (spareGroup == null) spareGroup = new WalGroup(maxGroupBytes);
        backlog.clear();
        backlogBytes = 0;
        pendingTruncations = 0;
        return drainedBatches;
    }

    private void undo(WalBatch batch) {
        if (batch.controlKind == WalFormat.BASE) {
            return; // safe to drop: the next compaction supersedes it
        }
        if (batch.controlKind == WalFormat.RESET) index = batch.undoState.index();
        if (!batch.entries.isEmpty()) {
            long firstIndex = batch.entries.getFirst().index();
            if (index.contains(firstIndex)) index.truncateSuffix(firstIndex);
            if (batch.replacedSuffix != null) index.restore(batch.replacedSuffix);
        }
        hardState = batch.undoState.hardState();
        identity = batch.undoState.identity();
    }

    private void failAll(List<WalBatch> batches, StorageException cause) {
        StorageException fatalException =
                cause instanceof StorageException.FatalException
                        ? cause
                        : new StorageException.FatalException(
                                Objects.requireNonNull(cause.getMessage()), cause);
        markFailed(fatalException);
        List<WalBatch> failedBatches;
        synchronized (lock) {
            failedBatches = drainPending(batches);
        }
        completer.complete(failedBatches, fatalException);
    }

    private StorageException markFailed(StorageException cause) {
        synchronized (lock) {
            if (failure != null) return failure;
            failure = cause;
        }
        env.reportFailure(cause);
        return cause;
    }
}
