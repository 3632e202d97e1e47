package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * A {@link StateStore} implemented as an LSM tree, with the Raft log serving as its write-ahead
 * log. A commit updates only the memtable; after a crash, the engine replays the log from {@link
 * #durableApplied()} (invariants I2 and I4). When the memtable is full or a commit requests a sync,
 * the memtable is frozen and flushed to a new SSTable. Writing a new {@link Manifest} then makes
 * the SSTable and its log position durable atomically.
 *
 * <p>All readable state is one immutable {@link Version}, and a view is a reference to a version.
 * Three threads replace it: the committing thread, the flush thread and the compaction thread.
 * Readers hold no lock during I/O. The lock order is:
 *
 * <ol>
 *   <li>{@code pickLock}, held to choose SSTables that no other thread is compacting;
 *   <li>{@code commitLock}, held to update or freeze the memtable;
 *   <li>{@code manifestLock}, held to change the SSTable list and write the manifest;
 *   <li>{@code lock}, held to replace {@link #version}, and never during I/O.
 * </ol>
 *
 * <p>If the disk is full, frozen memtables stay in memory, synced commits fail with {@link
 * StorageException.NoSpaceException}, and the next flush retries. A compaction that lacks space is
 * deferred until the next flush or until other SSTables are deleted. Any other I/O error, including
 * a read error, fails the store permanently.
 */
public final class FileStateStore implements StateStore {
    /**
     * Commits stall when frozen memtables use more than this multiple of the largest memtable size.
     */
    private static final int MAX_FROZEN_MEMTABLES = 3;

    private final StorageEnv env;
    private final Path directory;
    private final LsmSettings settings;
    private final AutoCloseable directoryLock;
    private final SsTableFiles files;
    private final IoThread flushThread = new IoThread("quorate-state-flush");
    private final IoThread compactionThread = new IoThread("quorate-lsm-compaction");
    private volatile List<Runnable> unwatchers = List.of();

    private final ReentrantLock pickLock = new ReentrantLock();
    private final ReentrantLock commitLock = new ReentrantLock();
    private final ReentrantLock manifestLock = new ReentrantLock();
    private final Object lock = new Object();

    private volatile Version version;
    private volatile @Nullable StorageException failure;
    private volatile boolean closed;

    /** The newest SSTable that the compaction thread is reading. Set under {@link #pickLock}. */
    private volatile @Nullable SsTable newestCompactionInput;

    // Writes are guarded by manifestLock.
    private volatile LogPosition durableApplied;

    // Guarded by lock.
    private final ArrayDeque<SyncRequest> syncRequests = new ArrayDeque<>();
    private long lastFrozenSequence;
    private long installEpoch; // incremented by each install, which invalidates flushes in progress
    private StorageException.@Nullable NoSpaceException flushFailure;
    private boolean flushing;
    private boolean compacting;
    private @Nullable FileSnapshotInstaller installer;

    /**
     * A pending request for the frozen memtable with the given sequence number to become durable.
     */
    private record SyncRequest(long sequence, CompletableFuture<Void> future, long startNanos) {}

    private FileStateStore(
            StorageEnv env,
            LsmSettings settings,
            AutoCloseable directoryLock,
            SsTableFiles files,
            Manifest manifest,
            List<SsTable> tables) {
        this.env = env;
        this.directory = env.directory();
        this.settings = settings;
        this.directoryLock = directoryLock;
        this.files = files;
        durableApplied = manifest.applied();
        version = Version.ofTables(manifest.applied(), manifest.liveBytes(), tables, this::dispose);
    }

    /** Opens and recovers the state store in a directory, or creates a new one. */
    public static FileStateStore open(StorageEnv env) {
        LsmSettings settings = LsmSettings.of(env.settings(), env.memoryBudgetBytes());
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        boolean opened = false;
        IoThread openThread = new IoThread("quorate-state-open");
        try {
            FileStateStore store = openThread.call(() -> openLocked(env, settings, directoryLock));
            opened = true;
            store.unwatchers =
                    List.of(
                            env.watchThread("quorate-state-flush", store.flushThread::execute),
                            env.watchThread(
                                    "quorate-lsm-compaction", store.compactionThread::execute));
            // Other compactions wait for the next flush, because clients are about to reconnect.
            VersionResources tables = store.version.resources();
            if (SsTableCompaction.hasExcessGarbage(
                    tables.tableBytes(), tables.totalTableLiveBytes())) {
                store.maybeScheduleCompaction();
            }
            return store;
        } finally {
            openThread.shutdown();
            if (!opened) DirectoryLock.release(directoryLock);
        }
    }

    private static FileStateStore openLocked(
            StorageEnv env, LsmSettings settings, AutoCloseable directoryLock) {
        FileIo io = env.io();
        Path directory = env.directory();
        try {
            Manifest manifest = LsmRecovery.recover(io, directory);
            SsTableFiles files = new SsTableFiles(io, directory, settings, manifest.nextTableId());
            List<SsTable> tables = files.openAll(manifest.tables());
            return new FileStateStore(env, settings, directoryLock, files, manifest, tables);
        } catch (IOException e) {
            throw StorageException.of("cannot open the state store in " + directory, e);
        }
    }

    @Override
    public LogPosition applied() {
        return currentVersion().applied();
    }

    @Override
    public LogPosition durableApplied() {
        requireUsable();
        return durableApplied;
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        stallIfNeeded();
        commitLock.lock();
        try {
            Version oldVersion = acquireVersion();
            try {
                if (position.index() < oldVersion.applied().index()) {
                    throw new IllegalArgumentException(
                            "cannot commit at index "
                                    + position.index()
                                    + ": already at index "
                                    + oldVersion.applied().index());
                }
                BatchApplier applier = new BatchApplier(oldVersion);
                applier.apply(batch);
                CompletableFuture<Void> future = publishCommit(position, applier, durability);
                maybeFlushDeletions();
                return future;
            } catch (StorageException.FatalException | StorageException.CorruptionException e) {
                throw markFailed(e);
            } finally {
                oldVersion.resources().release();
            }
        } finally {
            commitLock.unlock();
        }
    }

    private CompletableFuture<Void> publishCommit(
            LogPosition position, BatchApplier applier, Durability durability) {
        MemTable memtable = applier.memTable();
        boolean sync = durability == Durability.SYNC;
        CompletableFuture<Void> durableFuture = CompletableFuture.completedFuture(null);
        VersionResources replacedResources;
        synchronized (lock) {
            version = currentVersion().with(position, memtable, applier.liveBytes());
            long flushBytes = settings.memtableBytes(version.totalLiveBytes());
            if (!sync && version.memoryBytes() < flushBytes) return durableFuture;
            if (sync) {
                durableFuture = new CompletableFuture<>();
                replacedResources = freezeAndRequestSync(durableFuture);
            } else {
                replacedResources = freeze();
            }
        }
        if (replacedResources != null) replacedResources.release();
        return durableFuture;
    }

    /**
     * Arranges for the future to complete once all commits so far are durable. Returns the old
     * resources, as {@link #freeze()} does, or null if there was nothing new to freeze.
     */
    private @Nullable VersionResources freezeAndRequestSync(CompletableFuture<Void> durableFuture) {
        VersionResources replacedResources = allCommitsFrozen(version) ? null : freeze();
        syncRequests.add(new SyncRequest(lastFrozenSequence, durableFuture, System.nanoTime()));
        scheduleFlush();
        return replacedResources;
    }

    /**
     * Returns whether all commits are already in frozen memtables. A sync then skips the freeze, so
     * that repeated syncs on a full disk do not accumulate empty memtables.
     */
    private static boolean allCommitsFrozen(Version current) {
        return current.memtable().isEmpty()
                && !current.frozen().isEmpty()
                && current.frozen().getFirst().applied().equals(current.applied());
    }

    /**
     * Freezes the memtable and schedules a flush. An empty memtable is flushed too, because it
     * carries the log position. Returns the old resources, which the caller must release outside
     * the lock.
     */
    private VersionResources freeze() {
        Version oldVersion = version;
        version = oldVersion.freeze(++lastFrozenSequence);
        scheduleFlush();
        return oldVersion.resources();
    }

    /**
     * Flushes the memtable early if its deletions make a compaction worthwhile. A few tombstones
     * can delete gigabytes without ever filling the memtable.
     */
    private void maybeFlushDeletions() {
        if (!hasUnflushedGarbage(version)) return;
        VersionResources replacedResources;
        commitLock.lock();
        try {
            synchronized (lock) {
                if (closed || failure != null || !hasUnflushedGarbage(version)) return;
                replacedResources = freeze();
            }
        } finally {
            commitLock.unlock();
        }
        replacedResources.release();
    }

    private static boolean hasUnflushedGarbage(Version current) {
        long tableBytes = current.tableBytes();
        return current.frozen().isEmpty()
                && SsTableCompaction.hasExcessGarbage(tableBytes, current.totalLiveBytes())
                && !SsTableCompaction.hasExcessGarbage(
                        tableBytes, current.resources().totalTableLiveBytes());
    }

    private void scheduleFlush() {
        if (flushing) return;
        flushing = true;
        flushThread.execute(this::flush);
    }

    /**
     * Applies backpressure (a write stall) while flushes are too far behind. Fails the commit if
     * the disk is full.
     */
    private void stallIfNeeded() {
        boolean interrupted = false;
        try {
            synchronized (lock) {
                boolean retried = false;
                while (currentVersion().frozenMemoryBytes()
                        > MAX_FROZEN_MEMTABLES * settings.maxMemtableBytes()) {
                    if (!flushing) {
                        if (retried && flushFailure != null) {
                            throw withCallerStackTrace(flushFailure);
                        }
                        retried = true;
                        scheduleFlush();
                    }
                    try {
                        lock.wait();
                    } catch (InterruptedException e) {
                        interrupted = true;
                    }
                }
            }
        } finally {
            if (interrupted) Thread.currentThread().interrupt();
        }
    }

    /** Wraps the flush thread's failure so that it carries the caller's stack trace. */
    private static StorageException.NoSpaceException withCallerStackTrace(
            StorageException.NoSpaceException failure) {
        return new StorageException.NoSpaceException(
                Objects.requireNonNull(failure.getMessage()), failure);
    }

    @Override
    public ReadView view() {
        return new FileReadView(this, acquireVersion());
    }

    /** Returns the current version with its resources retained. The caller must release them. */
    private Version acquireVersion() {
        while (true) {
            Version current = currentVersion();
            if (current.resources().tryRetain()) return current;
            // The version was replaced concurrently; retry with the new one.
        }
    }

    // ---- flush ----

    private void flush() {
        Version flushVersion;
        long startEpoch;
        List<SyncRequest> startRequests;
        synchronized (lock) {
            flushVersion = version;
            startEpoch = installEpoch;
            startRequests = List.copyOf(syncRequests);
            boolean skip = flushVersion.frozen().isEmpty() || failure != null || closed;
            if (skip || !flushVersion.resources().tryRetain()) {
                endFlush(null);
                return;
            }
        }
        try {
            List<SyncRequest> completedRequests = flush(flushVersion, startEpoch);
            endFlush(null);
            for (SyncRequest request : completedRequests) {
                env.observe(StorageEnv.Timing.STATE_COMMIT, System.nanoTime() - request.startNanos);
                request.future.complete(null);
            }
            maybeScheduleCompaction();
            maybeFlushDeletions();
            runCompaction(this::compactFlushedTables);
        } catch (StorageException.NoSpaceException e) {
            synchronized (lock) {
                syncRequests.removeAll(startRequests);
                endFlush(e);
            }
            for (SyncRequest request : startRequests) request.future.completeExceptionally(e);
        } catch (StorageException.ClosedException e) {
            endFlush(null); // close() waits for this task
        } catch (StorageException e) {
            markFailed(e);
        } catch (RuntimeException | Error e) {
            markFailed(new StorageException.FatalException("memtable flush failed: " + e, e));
        }
    }

    private List<SyncRequest> flush(Version flushVersion, long startEpoch) {
        try {
            return commitFlush(
                    flushVersion.frozen(), writeTable(flushVersion.frozen()), startEpoch);
        } catch (IOException e) {
            throw StorageException.of("cannot write the state store in " + directory, e);
        } finally {
            flushVersion.resources().release();
        }
    }

    /** Writes the frozen memtables to one SSTable. Returns null if they are empty. */
    private @Nullable SsTable writeTable(List<Version.FrozenMemTable> memtables)
            throws IOException {
        List<SsTableCompaction.Layer> layers = new ArrayList<>();
        for (Version.FrozenMemTable frozenMemtable : memtables) {
            layers.add(SsTableCompaction.Layer.of(frozenMemtable.memtable()));
        }
        return files.write(writer -> SsTableCompaction.merge(layers, false, writer, () -> closed));
    }

    private List<SyncRequest> commitFlush(
            List<Version.FrozenMemTable> memtables, @Nullable SsTable table, long startEpoch)
            throws IOException {
        Version.FrozenMemTable newestMemtable = memtables.getFirst();
        manifestLock.lock();
        try {
            synchronized (lock) {
                if (installEpoch != startEpoch) {
                    files.discard(table);
                    return List.of();
                }
            }
            List<SsTable> tables = new ArrayList<>(version.resources().tables());
            if (table != null) tables.addFirst(table);
            writeManifest(newestMemtable.applied(), newestMemtable.liveBytes(), tables, table);
            return publishFlushedTable(newestMemtable, tables);
        } finally {
            manifestLock.unlock();
        }
    }

    /** Writes the manifest. If the disk is full, deletes the newly written SSTable. */
    private void writeManifest(
            LogPosition applied, long[] liveBytes, List<SsTable> tables, @Nullable SsTable newTable)
            throws IOException {
        try {
            files.writeManifest(applied, liveBytes, tables);
        } catch (FileIo.DiskFullException e) {
            files.discard(newTable);
            throw e;
        }
        durableApplied = applied;
    }

    private List<SyncRequest> publishFlushedTable(
            Version.FrozenMemTable newestMemtable, List<SsTable> tables) {
        long flushedSequence = newestMemtable.sequence();
        VersionResources replacedResources;
        List<SyncRequest> completedRequests = new ArrayList<>();
        synchronized (lock) {
            replacedResources = version.resources();
            version = version.afterFlush(flushedSequence, tables, newestMemtable.liveBytes());
            while (!syncRequests.isEmpty() && syncRequests.peek().sequence <= flushedSequence) {
                completedRequests.add(syncRequests.poll());
            }
        }
        replacedResources.release();
        return completedRequests;
    }

    /**
     * Ends a flush and wakes stalled committers. If the disk was full, flushes again only for syncs
     * that were requested during this flush, because space may have been freed before them.
     */
    private void endFlush(StorageException.@Nullable NoSpaceException noSpaceFailure) {
        synchronized (lock) {
            flushing = false;
            flushFailure = noSpaceFailure;
            boolean again = noSpaceFailure == null || !syncRequests.isEmpty();
            if (again && !version.frozen().isEmpty() && failure == null && !closed) scheduleFlush();
            lock.notifyAll();
        }
    }

    // ---- compaction ----

    private void maybeScheduleCompaction() {
        synchronized (lock) {
            if (compacting || closed || failure != null) return;
            if (pickCompactionInputs(version.resources(), bytes -> true).isEmpty()) return;
            compacting = true;
            compactionThread.execute(this::runCompactions);
        }
    }

    private void runCompactions() {
        boolean compacted = runCompaction(() -> compactOnce(false));
        synchronized (lock) {
            compacting = false;
        }
        if (!compacted) return; // the next flush retries
        maybeScheduleCompaction();
        maybeFlushDeletions();
    }

    /** Runs a background compaction and handles its errors. Returns whether it made progress. */
    private boolean runCompaction(BooleanSupplier compaction) {
        try {
            return compaction.getAsBoolean();
        } catch (StorageException.NoSpaceException | StorageException.ClosedException e) {
            // The next flush retries; close() waits for this task.
        } catch (StorageException e) {
            markFailed(e);
        } catch (RuntimeException | Error e) {
            markFailed(new StorageException.FatalException("SSTable compaction failed: " + e, e));
        }
        return false;
    }

    /**
     * Runs one compaction, of all SSTables if {@code full} is set. Returns false if there was
     * nothing to do.
     */
    private boolean compactOnce(boolean full) {
        Version baseVersion = null;
        try {
            List<SsTable> inputs;
            pickLock.lock();
            try {
                baseVersion = acquireVersionIfUsable();
                if (baseVersion == null) return false;
                inputs =
                        full
                                ? baseVersion.resources().tables()
                                : pickCompactionInputs(
                                        baseVersion.resources(), spaceCheck(baseVersion));
                if (inputs.isEmpty()) return false;
                newestCompactionInput = inputs.getFirst();
            } finally {
                pickLock.unlock();
            }
            boolean bottommost = inputs.getLast() == baseVersion.resources().tables().getLast();
            if (inputs.size() == 1
                    && !(bottommost && SsTableCompaction.hasTombstones(inputs.getFirst()))) {
                return false;
            }
            if (full) {
                requireSpaceForDefragmentation(baseVersion.resources(), freeBytes(baseVersion));
            }
            return compact(inputs, bottommost);
        } catch (IOException e) {
            throw StorageException.of("cannot compact the SSTables in " + directory, e);
        } finally {
            newestCompactionInput = null;
            if (baseVersion != null) baseVersion.resources().release();
        }
    }

    /**
     * Compacts the SSTables that were flushed during a long compaction, if there are too many. This
     * runs on the flush thread, so it also applies backpressure to commits. Otherwise small
     * memtables would leave hundreds of SSTables, and each costs memory and time in every scan.
     */
    private boolean compactFlushedTables() {
        Version baseVersion = null;
        pickLock.lock();
        try {
            SsTable newestInput = newestCompactionInput;
            if (newestInput == null) return false;
            baseVersion = acquireVersionIfUsable();
            if (baseVersion == null) return false;
            List<SsTable> tables = baseVersion.resources().tables();
            List<SsTable> inputs =
                    SsTableCompaction.pickNewest(
                            tables.subList(0, Math.max(0, tables.indexOf(newestInput))),
                            settings.maxTables(),
                            spaceCheck(baseVersion));
            return !inputs.isEmpty() && compact(inputs, false);
        } catch (IOException e) {
            throw StorageException.of("cannot compact the SSTables in " + directory, e);
        } finally {
            pickLock.unlock();
            if (baseVersion != null) baseVersion.resources().release();
        }
    }

    private boolean compact(List<SsTable> inputs, boolean bottommost) throws IOException {
        List<SsTableCompaction.Layer> layers = new ArrayList<>();
        for (SsTable table : inputs) layers.add(SsTableCompaction.Layer.of(table));
        SsTable output =
                files.write(writer ->
                        SsTableCompaction.merge(layers, bottommost, writer, () -> closed));
        return commitCompaction(inputs, output);
    }

    /** Returns the free disk space that pending memtable flushes do not need. */
    private long freeBytes(Version current) throws IOException {
        return env.io().usableBytes(directory) - current.memtableFileBytes();
    }

    private List<SsTable> pickCompactionInputs(
            VersionResources resources, LongPredicate fitsOnDisk) {
        return SsTableCompaction.pickInputs(resources, settings.maxTables(), fitsOnDisk);
    }

    /**
     * Returns a test of whether a compaction's output fits on the disk. Flushes continue during a
     * compaction, so this requires headroom equal to the output size or the memtable size,
     * whichever is smaller.
     */
    private LongPredicate spaceCheck(Version current) throws IOException {
        long freeBytes = freeBytes(current);
        return bytes -> bytes + Math.min(bytes, settings.maxMemtableBytes()) <= freeBytes;
    }

    private void requireSpaceForDefragmentation(VersionResources resources, long freeBytes) {
        long liveBytes = resources.totalTableLiveBytes();
        if (liveBytes <= freeBytes) return;
        throw new StorageException.NoSpaceException(
                "defragmenting "
                        + directory
                        + " needs "
                        + liveBytes
                        + " bytes, but only "
                        + Math.max(0, freeBytes)
                        + " are available; free space",
                null);
    }

    private @Nullable Version acquireVersionIfUsable() {
        while (failure == null && !closed) {
            Version current = version;
            if (current.resources().tryRetain()) return current;
        }
        return null;
    }

    private boolean commitCompaction(List<SsTable> inputs, @Nullable SsTable output)
            throws IOException {
        VersionResources replacedResources;
        manifestLock.lock();
        try {
            List<SsTable> currentTables = version.resources().tables();
            int firstIndex = currentTables.indexOf(inputs.getFirst());
            if (firstIndex < 0 || closed) {
                // A snapshot was installed, or the store was closed, during the compaction.
                files.discard(output);
                return false;
            }
            List<SsTable> tables = new ArrayList<>(currentTables);
            tables.subList(firstIndex, firstIndex + inputs.size()).clear();
            if (output != null) tables.add(firstIndex, output);
            long[] liveBytes = version.resources().tableLiveBytes();
            writeManifest(durableApplied, liveBytes, tables, output);
            for (SsTable table : inputs) table.markObsolete();
            synchronized (lock) {
                replacedResources = version.resources();
                version = version.afterCompaction(tables);
            }
        } finally {
            manifestLock.unlock();
        }
        replacedResources.release();
        return true;
    }

    // ---- snapshot installation ----

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        synchronized (lock) {
            requireUsable();
            if (installer != null) {
                throw new IllegalStateException(
                        "another snapshot installer is open; close it first");
            }
            installer = new FileSnapshotInstaller(this, files, position);
            return installer;
        }
    }

    void endInstall() {
        synchronized (lock) {
            installer = null;
        }
    }

    /**
     * Switches to the installed snapshot; writing the manifest is the commit point. Runs on the
     * installer's I/O thread.
     */
    void commitInstall(LogPosition position, long[] liveBytes, @Nullable SsTable installedTable)
            throws IOException {
        VersionResources replacedResources;
        List<SyncRequest> supersededRequests;
        commitLock.lock();
        try {
            manifestLock.lock();
            try {
                requireUsable();
                List<SsTable> tables = installedTable == null ? List.of() : List.of(installedTable);
                writeManifest(position, liveBytes, tables, installedTable);
                for (SsTable table : version.resources().tables()) table.markObsolete();
                synchronized (lock) {
                    replacedResources = version.resources();
                    installEpoch++;
                    version = Version.ofTables(position, liveBytes, tables, this::dispose);
                    supersededRequests = new ArrayList<>(syncRequests);
                    syncRequests.clear();
                }
            } finally {
                manifestLock.unlock();
            }
        } finally {
            commitLock.unlock();
        }
        replacedResources.release();
        for (SyncRequest request : supersededRequests) request.future.complete(null);
    }

    // ---- maintenance and shutdown ----

    /** Returns the size of the SSTables plus the estimated flushed size of the memtables. */
    @Override
    public long sizeOnDisk() {
        Version current = currentVersion();
        return current.tableBytes() + current.memtableFileBytes();
    }

    @Override
    public long sizeInUse() {
        return currentVersion().totalLiveBytes();
    }

    @Override
    public long memoryBytes() {
        Version current = currentVersion();
        long sum = current.memoryBytes() + current.frozenMemoryBytes() + files.cachedBytes();
        for (SsTable table : current.resources().tables()) sum += table.indexMemoryBytes();
        return sum;
    }

    @Override
    public void defragment() {
        CompletableFuture<Void> flushFuture = new CompletableFuture<>();
        VersionResources replacedResources;
        commitLock.lock();
        try {
            synchronized (lock) {
                requireUsable();
                replacedResources = freezeAndRequestSync(flushFuture);
            }
        } finally {
            commitLock.unlock();
        }
        if (replacedResources != null) replacedResources.release();
        IoThread.await(flushFuture);
        try {
            compactionThread.call(() -> compactOnce(true));
            // Wait until the flush thread has deleted the obsolete files, so that the caller sees
            // the freed space.
            flushThread.call(() -> null);
        } catch (RejectedExecutionException e) {
            throw new StorageException.ClosedException("state store " + directory);
        } catch (StorageException.NoSpaceException | StorageException.ClosedException e) {
            throw e;
        } catch (StorageException e) {
            throw markFailed(e);
        }
    }

    @Override
    public void verify() {
        Version current = acquireVersion();
        try {
            Manifest.read(env.io(), directory);
            for (SsTable table : current.resources().tables()) table.verify();
        } catch (IOException e) {
            throw markFailed(StorageException.of("cannot read the state store in " + directory, e));
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            throw markFailed(e);
        } finally {
            current.resources().release();
        }
    }

    @Override
    public void close() {
        FileSnapshotInstaller openInstaller;
        synchronized (lock) {
            if (closed) return;
            closed = true;
            openInstaller = installer;
            lock.notifyAll();
        }
        try {
            if (openInstaller != null) openInstaller.close();
        } finally {
            shutdown();
        }
    }

    private void shutdown() {
        unwatchers.forEach(Runnable::run);
        compactionThread.shutdown();
        flushThread.shutdown();
        List<SyncRequest> pendingRequests;
        synchronized (lock) {
            pendingRequests = new ArrayList<>(syncRequests);
            syncRequests.clear();
        }
        StorageException closedError =
                new StorageException.ClosedException("state store " + directory);
        for (SyncRequest request : pendingRequests) {
            request.future.completeExceptionally(closedError);
        }
        version.resources().release();
        DirectoryLock.release(directoryLock);
    }

    private Version currentVersion() {
        if (closed) throw new StorageException.ClosedException("state store " + directory);
        StorageException cause = failure;
        if (cause != null) throw cause;
        return version;
    }

    /** Throws whatever {@link #currentVersion} throws, for callers that do not need its result. */
    private void requireUsable() {
        currentVersion();
    }

    /** Closes an SSTable that is no longer referenced, and deletes it if it is obsolete. */
    private void dispose(SsTable table) {
        try {
            if (!closed) {
                flushThread.execute(() -> {
                    files.closeAndDeleteIfObsolete(table, this::markFailed);
                    maybeScheduleCompaction(); // a compaction may have been waiting for this space
                });
                return;
            }
        } catch (RejectedExecutionException e) {
            // The store was closed concurrently. The next open deletes the file.
        }
        files.closeWithoutDeleting(table, this::markFailed);
    }

    StorageException markFailed(StorageException cause) {
        List<SyncRequest> failedRequests;
        synchronized (lock) {
            if (failure != null) return failure;
            failure = cause;
            failedRequests = new ArrayList<>(syncRequests);
            syncRequests.clear();
            flushing = false;
            lock.notifyAll();
        }
        for (SyncRequest request : failedRequests) request.future.completeExceptionally(cause);
        env.reportFailure(cause);
        return cause;
    }
}
