package io.quorate.backend.file;

import io.quorate.backend.file.wal.WalHeadMarker;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/**
 * Backends that each have one realistic bug, which the TCK must detect. Each wraps the file
 * backend; see also {@link NaiveStorageProvider}.
 */
public final class FaultyBackends {
    private FaultyBackends() {}

    /** Handles calls of an intercepted method. */
    public interface Interceptor {
        Object call(Method method, Object[] arguments) throws Throwable;
    }

    public static <T> T intercept(
            Class<T> type, T delegate, String methodName, Interceptor interceptor) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> {
                            if (method.getName().equals(methodName)) {
                                return interceptor.call(method, arguments);
                            }
                            return invoke(delegate, method, arguments);
                        }));
    }

    /** Returns a file system that applies a decorator to each channel that it opens. */
    public static FileIo decorateChannels(FileIo io, UnaryOperator<FileIo.Channel> decorator) {
        return intercept(
                FileIo.class,
                io,
                "open",
                (_, args) -> decorator.apply(io.open((Path) args[0], (FileIo.Mode) args[1])));
    }

    private static Object invoke(Object delegate, Method method, Object[] arguments)
            throws Throwable {
        try {
            return method.invoke(delegate, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    /**
     * Implements neither the log nor the state store, so an attempt to open either means that the
     * caller did not check {@code parts()}.
     */
    static final class NoParts extends DelegatingProvider {
        @Override
        public Set<Part> parts() {
            return Set.of();
        }

        @Override
        public RaftLog openLog(StorageEnv env) {
            throw new AssertionError("the provider has no Raft log");
        }

        @Override
        public StateStore openState(StorageEnv env) {
            throw new AssertionError("the provider has no state store");
        }
    }

    /** Delegates to the file backend. Subclasses override a method to introduce a bug. */
    public abstract static class DelegatingProvider implements StorageProvider {
        private final FileStorageProvider fileProvider = new FileStorageProvider();

        @Override
        public String name() {
            return fileProvider.name();
        }

        @Override
        public String description() {
            return "deliberately faulty";
        }

        @Override
        public int spiMajor() {
            return SPI_MAJOR;
        }

        @Override
        public Set<Part> parts() {
            return fileProvider.parts();
        }

        @Override
        public Capabilities capabilities() {
            return fileProvider.capabilities();
        }

        @Override
        public RaftLog openLog(StorageEnv env) {
            return fileProvider.openLog(env);
        }

        @Override
        public StateStore openState(StorageEnv env) {
            return fileProvider.openState(env);
        }
    }

    /** Accepts the newest segment that it finds, of any length, as the end of the log. */
    public static final class IgnoresHeadMarker extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            try {
                WalHeadMarker head = WalHeadMarker.find(env.io(), env.directory());
                if (head != null) WalHeadMarker.EMPTY.write(env.io(), env.directory(), head);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return super.openLog(env);
        }
    }

    /**
     * Writes a manifest of three records when it closes, and tolerates a torn last record, as
     * RocksDB does. The second record names a table, so a cut into it hides keys.
     */
    public static final class ToleratesTornManifest extends DelegatingProvider {
        private static final int[] RECORD_ENDS = {400, 430, 450};

        @Override
        public StateStore openState(StorageEnv env) {
            Path manifest = env.directory().resolve("TABLES");
            StateStore store = super.openState(env);
            long length = manifest.toFile().length();
            if (length >= RECORD_ENDS[0] && length < RECORD_ENDS[1]) hideKeys(store);
            return intercept(
                    StateStore.class,
                    store,
                    "close",
                    (_, _) -> {
                        byte[] records = new byte[RECORD_ENDS[2]];
                        records[0] = (byte) store.applied().index();
                        store.close();
                        return Files.write(manifest, records);
                    });
        }

        private static void hideKeys(StateStore store) {
            var batch = new WriteBatch();
            batch.clear(new Keyspace(0, "key"));
            store.commit(batch, store.applied(), StateStore.Durability.SYNC).join();
        }
    }

    /** Sizes its memtables without regard to the memory budget. */
    public static final class IgnoresMemoryBudget extends DelegatingProvider {
        @Override
        public StateStore openState(StorageEnv env) {
            return super.openState(
                    intercept(
                            StorageEnv.class,
                            env,
                            "memoryBudgetBytes",
                            (method, args) -> 1L << 30));
        }
    }

    /** Ignores the upper bound of cursors. */
    public static final class IgnoresUpperBound extends DelegatingProvider {
        @Override
        public StateStore openState(StorageEnv env) {
            StateStore store = super.openState(env);
            return intercept(
                    StateStore.class,
                    store,
                    "view",
                    (method, args) -> {
                        ReadView view = store.view();
                        return intercept(
                                ReadView.class,
                                view,
                                "cursor",
                                (innerMethod, innerArgs) ->
                                        view.cursor(
                                                (Keyspace) innerArgs[0],
                                                (byte[]) innerArgs[1],
                                                null,
                                                (boolean) innerArgs[3]));
                    });
        }
    }

    /** Ignores the byte limit of reads. */
    public static final class IgnoresReadLimit extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            return intercept(
                    RaftLog.class,
                    log,
                    "read",
                    (method, args) -> log.read((long) args[0], (long) args[1], Long.MAX_VALUE));
        }
    }

    /** Accepts appends only from the thread that appended first. */
    public static final class ThreadConfined extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            AtomicReference<Thread> ownerThread = new AtomicReference<>();
            return intercept(
                    RaftLog.class,
                    log,
                    "append",
                    (method, args) -> {
                        ownerThread.compareAndSet(null, Thread.currentThread());
                        if (ownerThread.get() != Thread.currentThread()) {
                            throw new IllegalStateException("this log belongs to another thread");
                        }
                        return invoke(log, method, args);
                    });
        }
    }

    /** Holds a non-reentrant lock while it completes futures. */
    public static final class CompletesUnderLock extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            Semaphore lock = new Semaphore(1);
            return intercept(
                    RaftLog.class,
                    log,
                    "append",
                    (method, args) -> {
                        if (!lock.tryAcquire(5, TimeUnit.SECONDS)) {
                            throw new IllegalStateException("deadlock: the log is locked");
                        }
                        CompletableFuture<?> delegate =
                                (CompletableFuture<?>) invoke(log, method, args);
                        lock.release();
                        CompletableFuture<Void> result = new CompletableFuture<>();
                        delegate.whenComplete((done, thrown) -> {
                            lock.acquireUninterruptibly();
                            try {
                                if (thrown == null) result.complete(null);
                                else result.completeExceptionally(thrown);
                            } finally {
                                lock.release();
                            }
                        });
                        return result;
                    });
        }
    }

    /** Completes every second append before its predecessor. */
    public static final class CompletesOutOfOrder extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            List<CompletableFuture<Void>> deferredFutures = new ArrayList<>();
            return intercept(
                    RaftLog.class,
                    log,
                    "append",
                    (method, args) -> {
                        CompletableFuture<?> delegate =
                                (CompletableFuture<?>) invoke(log, method, args);
                        CompletableFuture<Void> result = new CompletableFuture<>();
                        if (deferredFutures.isEmpty()) {
                            deferredFutures.add(result);
                            return result;
                        }
                        CompletableFuture<Void> previousFuture = deferredFutures.removeFirst();
                        delegate.thenRun(() -> {
                            result.complete(null);
                            previousFuture.complete(null);
                        });
                        return result;
                    });
        }
    }

    /** Changes the base index even if a reset fails on a full disk. */
    public static final class PartialReset extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            long[] attemptedBaseIndex = {-1}; // of the last attempted reset
            RaftLog recordingLog =
                    intercept(
                            RaftLog.class,
                            log,
                            "reset",
                            (method, args) -> {
                                attemptedBaseIndex[0] = (long) args[0];
                                return invoke(log, method, args);
                            });
            return intercept(
                    RaftLog.class,
                    recordingLog,
                    "baseIndex",
                    (method, args) ->
                            attemptedBaseIndex[0] < 0 ? log.baseIndex() : attemptedBaseIndex[0]);
        }
    }

    /** Does not persist the hard state. */
    public static final class DropsHardState extends DelegatingProvider {
        @Override
        @SuppressWarnings("unchecked")
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            HardState[] last = {log.hardState()};
            RaftLog recordingLog =
                    intercept(
                            RaftLog.class,
                            log,
                            "append",
                            (method, args) -> {
                                if (args[1] != null) last[0] = (HardState) args[1];
                                return log.append(
                                        (List<io.quorate.spi.storage.LogEntry>) args[0], null);
                            });
            return intercept(RaftLog.class, recordingLog, "hardState", (method, args) -> last[0]);
        }
    }

    /** Acknowledges writes without fsync. */
    public static final class SkipsFsync extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            return super.openLog(withSyncAction(env, channel -> {}));
        }

        @Override
        public StateStore openState(StorageEnv env) {
            return super.openState(withSyncAction(env, channel -> {}));
        }
    }

    /** Retries a failed fsync and trusts the second result. */
    public static final class RetriesFsync extends DelegatingProvider {
        private static void syncWithRetry(FileIo.Channel channel) throws java.io.IOException {
            try {
                channel.sync(false);
            } catch (java.io.IOException e) {
                channel.sync(false);
            }
        }

        @Override
        public RaftLog openLog(StorageEnv env) {
            return super.openLog(withSyncAction(env, RetriesFsync::syncWithRetry));
        }

        @Override
        public StateStore openState(StorageEnv env) {
            return super.openState(withSyncAction(env, RetriesFsync::syncWithRetry));
        }
    }

    private interface SyncAction {
        void sync(FileIo.Channel channel) throws java.io.IOException;
    }

    private static StorageEnv withSyncAction(StorageEnv env, SyncAction action) {
        return withChannelDecorator(
                env,
                channel ->
                        intercept(
                                FileIo.Channel.class,
                                channel,
                                "sync",
                                (method, args) -> {
                                    action.sync(channel);
                                    return null;
                                }));
    }

    private static StorageEnv withChannelDecorator(
            StorageEnv env, UnaryOperator<FileIo.Channel> decorator) {
        return new EnvWithFileIo(env, decorateChannels(env.io(), decorator));
    }

    /** Assumes that every read fills its buffer. */
    public static final class IgnoresShortReads extends DelegatingProvider {
        private static FileIo.Channel ignoreShortReads(FileIo.Channel channel) {
            return intercept(
                    FileIo.Channel.class,
                    channel,
                    "read",
                    (method, args) -> {
                        ByteBuffer target = (ByteBuffer) args[0];
                        long available = channel.size() - (long) args[1];
                        if (available <= 0) return channel.read(target, (long) args[1]);
                        int requested = (int) Math.min(target.remaining(), available);
                        int end = target.position() + requested;
                        channel.read(target, (long) args[1]);
                        while (target.position() < end) target.put((byte) 0);
                        return requested;
                    });
        }

        @Override
        public RaftLog openLog(StorageEnv env) {
            return super.openLog(withChannelDecorator(env, IgnoresShortReads::ignoreShortReads));
        }
    }

    /** Acknowledges appends immediately, and writes them only once 100 have accumulated. */
    public static final class AcknowledgesEarly extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            List<Object[]> bufferedAppends = new ArrayList<>();
            return intercept(
                    RaftLog.class,
                    log,
                    "append",
                    (method, args) -> {
                        bufferedAppends.add(args);
                        if (bufferedAppends.size() == 100) {
                            Object last = null;
                            for (Object[] append : bufferedAppends) {
                                last = invoke(log, method, append);
                            }
                            bufferedAppends.clear();
                            ((CompletableFuture<?>) last).join();
                        }
                        return CompletableFuture.completedFuture(null);
                    });
        }
    }

    private record EnvWithFileIo(StorageEnv delegate, FileIo io) implements StorageEnv {
        @Override
        public Path directory() {
            return delegate.directory();
        }

        @Override
        public Settings settings() {
            return delegate.settings();
        }

        @Override
        public Executor background() {
            return delegate.background();
        }

        @Override
        public void reportFailure(StorageException failure) {
            delegate.reportFailure(failure);
        }

        @Override
        public void observe(Timing timing, long nanos) {
            delegate.observe(timing, nanos);
        }
    }

    /** Reports a full disk during background work as a fatal failure. */
    public static final class ReportsFullDisk extends DelegatingProvider {
        @Override
        public StateStore openState(StorageEnv env) {
            FileIo io = env.io();
            // Disable the free-space check that precedes a compaction.
            FileIo unlimitedIo =
                    intercept(FileIo.class, io, "usableBytes", (method, args) -> Long.MAX_VALUE);
            FileIo reportingIo =
                    intercept(
                            FileIo.class,
                            unlimitedIo,
                            "open",
                            (method, args) -> {
                                FileIo.Channel channel =
                                        io.open((Path) args[0], (FileIo.Mode) args[1]);
                                return intercept(
                                        FileIo.Channel.class,
                                        channel,
                                        "write",
                                        (innerMethod, innerArgs) ->
                                                writeAndReport(
                                                        env, channel, innerMethod, innerArgs));
                            });
            return super.openState(new EnvWithFileIo(env, reportingIo));
        }

        private static Object writeAndReport(
                StorageEnv env, FileIo.Channel channel, Method method, Object[] args)
                throws Throwable {
            try {
                return invoke(channel, method, args);
            } catch (FileIo.DiskFullException e) {
                env.reportFailure(StorageException.of("cannot write", e));
                throw e;
            }
        }
    }

    /** Keeps returning the applied position after a fatal failure. */
    public static final class UsableAfterFatal extends DelegatingProvider {
        @Override
        public StateStore openState(StorageEnv env) {
            StateStore store = super.openState(env);
            LogPosition[] last = {LogPosition.NONE};
            return intercept(
                    StateStore.class,
                    store,
                    "applied",
                    (method, args) -> {
                        try {
                            last[0] = store.applied();
                        } catch (StorageException.FatalException e) {
                            // Return the last known position.
                        }
                        return last[0];
                    });
        }
    }

    /** Acknowledges a sync that failed on a full disk. */
    public static final class HidesNoSpace extends DelegatingProvider {
        private static CompletableFuture<Void> ignoreNoSpace(CompletableFuture<Void> future) {
            return future.exceptionally(e -> {
                Throwable cause = e instanceof CompletionException c ? c.getCause() : e;
                if (cause instanceof StorageException.NoSpaceException) return null;
                throw new CompletionException(cause);
            });
        }

        @Override
        public StateStore openState(StorageEnv env) {
            StateStore store = super.openState(env);
            return intercept(
                    StateStore.class,
                    store,
                    "commit",
                    (method, args) ->
                            ignoreNoSpace(
                                    store.commit(
                                            (WriteBatch) args[0],
                                            (LogPosition) args[1],
                                            (StateStore.Durability) args[2])));
        }
    }

    /** Acknowledges an append on an interrupted thread without writing it. */
    public static final class DropsAppendOnInterrupt extends DelegatingProvider {
        @Override
        public RaftLog openLog(StorageEnv env) {
            RaftLog log = super.openLog(env);
            return intercept(
                    RaftLog.class,
                    log,
                    "append",
                    (method, args) ->
                            Thread.currentThread().isInterrupted()
                                    ? CompletableFuture.completedFuture(null)
                                    : invoke(log, method, args));
        }
    }

    /** Buffers an entire snapshot on the heap. */
    public static final class BuffersSnapshot extends DelegatingProvider {
        private record BufferedRecord(Keyspace keyspace, byte[] key, byte[] value) {}

        @Override
        public StateStore openState(StorageEnv env) {
            StateStore store = super.openState(env);
            return intercept(
                    StateStore.class,
                    store,
                    "beginInstall",
                    (method, args) -> {
                        SnapshotInstaller installer = store.beginInstall((LogPosition) args[0]);
                        List<BufferedRecord> bufferedRecords = new ArrayList<>();
                        SnapshotInstaller bufferingInstaller =
                                intercept(
                                        SnapshotInstaller.class,
                                        installer,
                                        "put",
                                        (innerMethod, innerArgs) -> {
                                            bufferedRecords.add(
                                                    new BufferedRecord(
                                                            (Keyspace) innerArgs[0],
                                                            (byte[]) innerArgs[1],
                                                            (byte[]) innerArgs[2]));
                                            return null;
                                        });
                        return intercept(
                                SnapshotInstaller.class,
                                bufferingInstaller,
                                "commit",
                                (innerMethod, innerArgs) -> {
                                    for (BufferedRecord record : bufferedRecords) {
                                        installer.put(record.keyspace, record.key, record.value);
                                    }
                                    installer.commit();
                                    return null;
                                });
                    });
        }
    }

    /** Drops delete and clear operations. */
    public static final class DropsDeletes extends DelegatingProvider {
        @Override
        public StateStore openState(StorageEnv env) {
            StateStore store = super.openState(env);
            return intercept(
                    StateStore.class,
                    store,
                    "commit",
                    (method, args) -> {
                        WriteBatch putsOnly = new WriteBatch();
                        for (WriteBatch.Op op : ((WriteBatch) args[0]).ops()) {
                            if (op instanceof WriteBatch.Put(var keyspace, var key, var value)) {
                                putsOnly.put(keyspace, key, value);
                            }
                        }
                        return store.commit(
                                putsOnly, (LogPosition) args[1], (StateStore.Durability) args[2]);
                    });
        }
    }
}
