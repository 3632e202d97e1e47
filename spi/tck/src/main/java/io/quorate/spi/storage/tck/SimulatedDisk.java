package io.quorate.spi.storage.tck;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * An in-memory {@link FileIo} that loses unsynced data. {@link #crash} returns a state that a power
 * loss could leave behind:
 *
 * <ul>
 *   <li>Any subset of the 512-byte sectors written since a file's last sync survives.
 *   <li>A file length that changed since the last sync has either its old or its new value.
 *   <li>Any subset of the creations, renames and deletions since a directory's last sync survives;
 *       each is atomic.
 * </ul>
 *
 * <p>Faults are injected with {@link #injectFaults}, {@link #setCapacity}, {@link #powerOffAfter}
 * and {@link #enableShortReads}. A failed write may have written a prefix of its data. Thread-safe.
 */
public final class SimulatedDisk implements FileIo {
    private static final int SECTOR_BYTES = 512;

    private final Map<Path, Inode> files = new TreeMap<>();
    private final Map<Path, Inode> durableFiles = new TreeMap<>();
    private final Map<Path, List<DirectoryChange>> pendingDirectoryChanges =
            new HashMap<>(); // by directory
    private final Set<Path> locks = new HashSet<>();
    private FaultInjector faultInjector = (operation, path) -> {};
    private @Nullable Random shortReadRandom; // null if disabled
    private final Random partialWriteRandom = new Random(1);
    private long capacityBytes = Long.MAX_VALUE;
    private final List<Write> unsyncedWrites = new ArrayList<>(); // in write order
    private long remainingOperations = Long.MAX_VALUE;
    private boolean poweredOff;

    /** The operations at which a fault can be injected. */
    public enum Operation {
        CREATE,
        OPEN,
        READ,
        /** A write within the current length of a file. */
        OVERWRITE,
        /** A write that extends a file. */
        EXTEND,
        PREALLOCATE,
        TRUNCATE,
        SYNC,
        RENAME,
        DELETE,
        SYNC_DIRECTORY;

        /** Returns whether the operation allocates space, and therefore fails on a full disk. */
        public boolean allocates() {
            return this == CREATE || this == EXTEND || this == PREALLOCATE || this == RENAME;
        }

        /** Returns whether the operation is an fsync of a file or a directory. */
        public boolean isSync() {
            return this == SYNC || this == SYNC_DIRECTORY;
        }
    }

    /** A hook that runs before each operation. An exception that it throws fails the operation. */
    public interface FaultInjector {
        void before(Operation operation, Path path) throws IOException;
    }

    private static final class Inode {
        byte[] bytes = new byte[0];
        int size;
        byte[] syncedBytes = new byte[0];
        int syncedSize;
        final BitSet dirtySectors = new BitSet();

        void resize(int newSize) {
            if (newSize > bytes.length) {
                bytes = Arrays.copyOf(bytes, Math.max(newSize, bytes.length * 3 / 2));
            }
            if (newSize < size) Arrays.fill(bytes, newSize, size, (byte) 0);
            size = newSize;
        }

        void sync() {
            syncedBytes = ensureCapacity(syncedBytes, size);
            for (int sector = dirtySectors.nextSetBit(0);
                    sector >= 0;
                    sector = dirtySectors.nextSetBit(sector + 1)) {
                int from = sector * SECTOR_BYTES;
                int length = Math.min(SECTOR_BYTES, size - from);
                if (length > 0) System.arraycopy(bytes, from, syncedBytes, from, length);
            }
            dirtySectors.clear();
            syncedSize = size;
        }

        private static byte[] ensureCapacity(byte[] array, int size) {
            return array.length < size
                    ? Arrays.copyOf(array, Math.max(size, array.length * 3 / 2))
                    : array;
        }

        /** Returns a fully synced copy with content that a power loss could leave. */
        Inode afterCrash(Random random) {
            Inode result = new Inode();
            // Mode 0 keeps all unsynced data and mode 1 keeps none, the two boundary cases. The
            // other modes keep a random subset.
            int survivalMode = random.nextInt(4);
            boolean keepsNewSize = survivalMode == 0 || survivalMode != 1 && random.nextBoolean();
            result.size = keepsNewSize ? size : syncedSize;
            result.bytes = new byte[result.size];
            System.arraycopy(syncedBytes, 0, result.bytes, 0, Math.min(syncedSize, result.size));
            for (int sector = dirtySectors.nextSetBit(0);
                    sector >= 0;
                    sector = dirtySectors.nextSetBit(sector + 1)) {
                int from = sector * SECTOR_BYTES;
                int length = Math.min(SECTOR_BYTES, Math.min(size, result.size) - from);
                if (length <= 0) continue;
                if (survivalMode == 0 || survivalMode != 1 && random.nextBoolean()) {
                    System.arraycopy(bytes, from, result.bytes, from, length);
                }
            }
            result.syncedBytes = result.bytes.clone();
            result.syncedSize = result.size;
            return result;
        }
    }

    private record Write(Inode inode, int position, byte[] bytes) {}

    /** An atomic change to a directory: a name removed, a name added, or both for a rename. */
    private record DirectoryChange(
            @Nullable Path removed, @Nullable Path added, @Nullable Inode inode) {
        void apply(Map<Path, Inode> inodesByPath) {
            if (removed != null) inodesByPath.remove(removed);
            if (added != null && inode != null) inodesByPath.put(added, inode);
        }
    }

    /**
     * Installs a fault injector, replacing the previous one. Pass a no-op to stop injecting faults.
     */
    public synchronized void injectFaults(FaultInjector injector) {
        faultInjector = injector;
    }

    /** Makes reads return fewer bytes than requested, with lengths determined by the seed. */
    public synchronized void enableShortReads(long seed) {
        shortReadRandom = new Random(seed);
    }

    /** Returns an empty disk with the same short-read setting. */
    private SimulatedDisk newEmptyDisk() {
        SimulatedDisk disk = new SimulatedDisk();
        disk.shortReadRandom = shortReadRandom;
        return disk;
    }

    /**
     * Limits the total size of all files in bytes. Writes beyond the limit fail with a full disk.
     */
    public synchronized void setCapacity(long bytes) {
        capacityBytes = bytes;
    }

    /**
     * Returns how many of {@code count} bytes can be written at {@code position} within the
     * capacity.
     */
    private int writableBytes(Inode inode, long position, int count) {
        if (capacityBytes == Long.MAX_VALUE) return count;
        long freeBytes = Math.max(0, capacityBytes - totalBytes());
        return Math.clamp(inode.size + freeBytes - position, 0, count);
    }

    /** Schedules a power loss: after this many more mutating operations, all operations fail. */
    public synchronized void powerOffAfter(long operations) {
        remainingOperations = operations;
    }

    /**
     * Returns the countdown of {@link #powerOffAfter}, which can be used to count a run's
     * operations.
     */
    public synchronized long remainingOperations() {
        return remainingOperations;
    }

    /** Returns whether the power has failed. */
    public synchronized boolean isPoweredOff() {
        return poweredOff;
    }

    /** Simulates a power loss and returns the resulting disk. This disk becomes unusable. */
    public synchronized SimulatedDisk crash(Random random) {
        poweredOff = true;
        Map<Path, Inode> inodesByPath = new TreeMap<>(durableFiles);
        for (List<DirectoryChange> changes : pendingDirectoryChanges.values()) {
            int survivalMode = random.nextInt(4);
            for (DirectoryChange change : changes) {
                if (survivalMode == 0 || survivalMode != 1 && random.nextBoolean()) {
                    change.apply(inodesByPath);
                }
            }
        }
        SimulatedDisk result = newEmptyDisk();
        inodesByPath.forEach(
                (path, inode) -> result.addDurableFile(path, inode.afterCrash(random)));
        return result;
    }

    /**
     * Simulates a process kill and returns the resulting disk. Unsynced data is still visible
     * there, but a later power loss can discard it. This disk becomes unusable.
     */
    public synchronized SimulatedDisk afterKill() {
        poweredOff = true;
        SimulatedDisk result = newEmptyDisk();
        result.files.putAll(files);
        result.durableFiles.putAll(durableFiles);
        result.pendingDirectoryChanges.putAll(pendingDirectoryChanges);
        result.unsyncedWrites.addAll(unsyncedWrites);
        return result;
    }

    /** Returns the number of bytes written but not yet synced. */
    public synchronized int unsyncedBytes() {
        int sum = 0;
        for (Write write : unsyncedWrites) sum += write.bytes.length;
        return sum;
    }

    /**
     * Simulates a power loss in the middle of a write, and returns a disk on which the first {@code
     * bytes} unsynced bytes, in write order, have survived. This disk becomes unusable.
     */
    public synchronized SimulatedDisk crashWithTornWrite(int bytes) {
        poweredOff = true;
        Map<Inode, Inode> images = new java.util.IdentityHashMap<>();
        SimulatedDisk result = newEmptyDisk();
        files.forEach((path, inode) -> {
            Inode image = new Inode();
            image.resize(inode.syncedSize);
            System.arraycopy(inode.syncedBytes, 0, image.bytes, 0, inode.syncedSize);
            images.put(inode, image);
            result.addDurableFile(path, image);
        });
        int remainingBytes = bytes;
        for (Write write : unsyncedWrites) {
            int count = Math.min(remainingBytes, write.bytes.length);
            remainingBytes -= count;
            Inode image = images.get(write.inode);
            if (image == null || count == 0) continue;
            if (write.position + count > image.size) image.resize(write.position + count);
            System.arraycopy(write.bytes, 0, image.bytes, write.position, count);
        }
        for (Inode image : images.values()) {
            image.syncedBytes = Arrays.copyOf(image.bytes, image.size);
            image.syncedSize = image.size;
        }
        return result;
    }

    /** Returns an independent, fully synced copy. This disk remains usable. */
    public synchronized SimulatedDisk copy() {
        SimulatedDisk result = newEmptyDisk();
        files.forEach((path, inode) -> result.addDurableFile(path, copy(inode)));
        return result;
    }

    private static Inode copy(Inode inode) {
        Inode copy = new Inode();
        copy.bytes = Arrays.copyOf(inode.bytes, inode.size);
        copy.size = inode.size;
        copy.syncedBytes = copy.bytes.clone();
        copy.syncedSize = inode.size;
        return copy;
    }

    private synchronized void addDurableFile(Path path, Inode inode) {
        files.put(path, inode);
        durableFiles.put(path, inode);
    }

    /** Returns the length of each file by path. */
    public synchronized Map<Path, Integer> files() {
        Map<Path, Integer> sizes = new TreeMap<>();
        files.forEach((path, inode) -> sizes.put(path, inode.size));
        return sizes;
    }

    /** Silently flips one bit of a file. */
    public synchronized void flipBit(Path path, int offset, int bit) {
        Inode inode = Objects.requireNonNull(files.get(path), "no such file");
        inode.bytes[offset] ^= (byte) (1 << bit);
        if (offset < inode.syncedSize) inode.syncedBytes[offset] ^= (byte) (1 << bit);
    }

    /** Returns a copy of the content of a file. */
    synchronized byte[] content(Path path) {
        Inode inode = Objects.requireNonNull(files.get(path), "no such file");
        return Arrays.copyOf(inode.bytes, inode.size);
    }

    /** Returns the total size of all files in bytes. */
    public synchronized long totalBytes() {
        long sum = 0;
        for (Inode inode : files.values()) sum += inode.size;
        return sum;
    }

    @Override
    public synchronized Channel open(Path path, Mode mode) throws IOException {
        if (mode == Mode.CREATE_NEW) {
            before(Operation.CREATE, path);
            if (files.containsKey(path)) throw new FileAlreadyExistsException(path.toString());
            applyDirectoryChange(path, new DirectoryChange(null, path, new Inode()));
        } else {
            before(Operation.OPEN, path);
        }
        Inode inode = files.get(path);
        if (inode == null) throw new FileNotFoundException(path.toString());
        return new SimulatedChannel(path, inode, mode);
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        before(Operation.RENAME, from);
        Inode inode = files.get(from);
        if (inode == null) throw new FileNotFoundException(from.toString());
        applyDirectoryChange(from, new DirectoryChange(from, to, inode));
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        before(Operation.DELETE, path);
        if (!files.containsKey(path)) throw new FileNotFoundException(path.toString());
        applyDirectoryChange(path, new DirectoryChange(path, null, null));
    }

    /** Does nothing, because directories are implicit on this disk. */
    @Override
    public void createDirectory(Path path) {}

    @Override
    public synchronized void syncDirectory(Path directory) throws IOException {
        before(Operation.SYNC_DIRECTORY, directory);
        List<DirectoryChange> changes = pendingDirectoryChanges.remove(directory);
        if (changes != null) for (DirectoryChange change : changes) change.apply(durableFiles);
    }

    @Override
    public synchronized List<Path> list(Path directory) throws IOException {
        requirePower();
        List<Path> paths = new ArrayList<>();
        for (Path path : files.keySet()) if (directory.equals(path.getParent())) paths.add(path);
        return paths;
    }

    @Override
    public synchronized long usableBytes(Path directory) {
        return capacityBytes == Long.MAX_VALUE
                ? Long.MAX_VALUE
                : Math.max(0, capacityBytes - totalBytes());
    }

    @Override
    public synchronized boolean exists(Path path) throws IOException {
        requirePower();
        return files.containsKey(path);
    }

    @Override
    public synchronized AutoCloseable lock(Path path) {
        if (!locks.add(path)) {
            throw new StorageException.LockedException(path.getParent() + " is in use");
        }
        return () -> {
            synchronized (this) {
                locks.remove(path);
            }
        };
    }

    private void applyDirectoryChange(Path file, DirectoryChange change) {
        Path directory = Objects.requireNonNull(file.getParent(), "a file needs a directory");
        change.apply(files);
        pendingDirectoryChanges
                .computeIfAbsent(directory, ignored -> new ArrayList<>())
                .add(change);
    }

    private void before(Operation operation, Path path) throws IOException {
        requirePower();
        boolean mutating = operation != Operation.READ && operation != Operation.OPEN;
        if (mutating && remainingOperations-- <= 0) poweredOff = true;
        requirePower();
        faultInjector.before(operation, path);
    }

    private void requirePower() throws IOException {
        if (poweredOff) throw new IOException("simulated power loss");
    }

    private final class SimulatedChannel implements Channel {
        private final Path path;
        private final Inode inode;
        private final Mode mode;
        private boolean open = true;

        SimulatedChannel(Path path, Inode inode, Mode mode) {
            this.path = path;
            this.inode = inode;
            this.mode = mode;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            synchronized (SimulatedDisk.this) {
                requireOpen();
                before(Operation.READ, path);
                // The channel may have been closed while a fault blocked this read.
                requireOpen();
                if (position >= inode.size) return -1;
                int count = (int) Math.min(target.remaining(), inode.size - position);
                if (shortReadRandom != null && count > 1) {
                    count = 1 + shortReadRandom.nextInt(count);
                }
                target.put(inode.bytes, (int) position, count);
                return count;
            }
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            synchronized (SimulatedDisk.this) {
                requireWritable();
                int count = source.remaining();
                int writableCount = writableBytes(inode, position, count);
                try {
                    boolean extendsFile = position + count > inode.size;
                    before(extendsFile ? Operation.EXTEND : Operation.OVERWRITE, path);
                    if (writableCount < count) throw diskFull();
                } catch (IOException e) {
                    put(source, (int) position, partialWriteRandom.nextInt(writableCount + 1));
                    throw e;
                }
                put(source, (int) position, count);
            }
        }

        private void put(ByteBuffer source, int position, int count) {
            if (count == 0) return;
            int end = position + count;
            if (end > inode.size) inode.resize(end);
            markDirty(position, end);
            source.get(inode.bytes, position, count);
            byte[] written = Arrays.copyOfRange(inode.bytes, position, end);
            unsyncedWrites.add(new Write(inode, position, written));
        }

        private DiskFullException diskFull() {
            return new DiskFullException("no space left for " + path + " (simulated)", null);
        }

        @Override
        public void sync(boolean metadata) throws IOException {
            synchronized (SimulatedDisk.this) {
                requireWritable();
                before(Operation.SYNC, path);
                inode.sync();
                unsyncedWrites.removeIf(write -> write.inode == inode);
            }
        }

        @Override
        public void preallocate(long bytes) throws IOException {
            synchronized (SimulatedDisk.this) {
                requireWritable();
                int from = inode.size;
                int count = Math.max(0, Math.toIntExact(bytes) - from);
                int writableCount = writableBytes(inode, from, count);
                try {
                    before(Operation.PREALLOCATE, path);
                    if (writableCount < count) throw diskFull();
                } catch (IOException e) {
                    grow(from, from + writableCount / 2);
                    throw e;
                }
                grow(from, from + count);
            }
        }

        private void grow(int from, int to) {
            if (to <= from) return;
            inode.resize(to);
            markDirty(from, to);
        }

        @Override
        public long size() throws IOException {
            synchronized (SimulatedDisk.this) {
                requireOpen();
                return inode.size;
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            synchronized (SimulatedDisk.this) {
                requireWritable();
                before(Operation.TRUNCATE, path);
                if (size < inode.size) inode.resize((int) size);
            }
        }

        @Override
        public void close() {
            synchronized (SimulatedDisk.this) {
                open = false;
            }
        }

        private void markDirty(int from, int to) {
            if (to > from) inode.dirtySectors.set(from / SECTOR_BYTES, (to - 1) / SECTOR_BYTES + 1);
        }

        private void requireOpen() throws IOException {
            if (!open) throw new IOException(path + " is closed");
            requirePower();
        }

        private void requireWritable() throws IOException {
            requireOpen();
            if (mode == Mode.READ) throw new IOException(path + " is open for reading only");
        }
    }
}
