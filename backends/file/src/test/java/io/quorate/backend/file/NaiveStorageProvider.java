package io.quorate.backend.file;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.FileIo;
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
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * A deliberately naive state store: a map on the heap, and a single file without checksums that
 * each commit overwrites in place. It is correct only in the absence of faults.
 */
public final class NaiveStorageProvider implements StorageProvider {
    @Override
    public String name() {
        return "naive";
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
        return Set.of(Part.STATE);
    }

    @Override
    public Capabilities capabilities() {
        return new Capabilities(1 << 20, 1 << 24, 1 << 26, true, true);
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        throw new UnsupportedOperationException("state only");
    }

    @Override
    public StateStore openState(StorageEnv env) {
        try {
            return new NaiveStore(env);
        } catch (IOException e) {
            throw StorageException.of("cannot open", e);
        }
    }

    private static final class NaiveStore implements StateStore {
        private final FileIo.Channel file;
        private TreeMap<byte[], byte[]> map = new TreeMap<>(Arrays::compareUnsigned);
        private LogPosition applied = LogPosition.NONE;
        private LogPosition durableApplied = LogPosition.NONE;

        NaiveStore(StorageEnv env) throws IOException {
            var path = env.directory().resolve("state");
            boolean exists = env.io().exists(path);
            file = env.io().open(path, exists ? FileIo.Mode.READ_WRITE : FileIo.Mode.CREATE_NEW);
            if (exists) loadFromFile();
            env.io().syncDirectory(env.directory());
        }

        private void loadFromFile() throws IOException {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            while (bytes.hasRemaining() && file.read(bytes, bytes.position()) > 0) continue;
            bytes.flip();
            if (bytes.remaining() < 20) return;
            applied = new LogPosition(bytes.getLong(), bytes.getLong());
            durableApplied = applied;
            for (int count = bytes.getInt(); count > 0 && bytes.remaining() >= 8; count--) {
                byte[] key = readLengthPrefixed(bytes);
                map.put(key, readLengthPrefixed(bytes));
            }
        }

        private static byte[] readLengthPrefixed(ByteBuffer from) {
            int length = from.remaining() < 4 ? 0 : from.getInt();
            byte[] bytes = new byte[Math.max(0, Math.min(length, from.remaining()))];
            from.get(bytes);
            return bytes;
        }

        private void writeToFile(boolean sync) {
            int size = 20;
            for (Map.Entry<byte[], byte[]> e : map.entrySet()) {
                size += 8 + e.getKey().length + e.getValue().length;
            }
            ByteBuffer bytes = ByteBuffer.allocate(size);
            bytes.putLong(applied.index()).putLong(applied.term()).putInt(map.size());
            map.forEach((key, value) ->
                    bytes.putInt(key.length).put(key).putInt(value.length).put(value));
            try {
                file.write(bytes.flip(), 0);
                if (sync) file.sync(false);
                if (sync) durableApplied = applied;
            } catch (IOException e) {
                throw StorageException.of("cannot write", e);
            }
        }

        private static byte[] prefixedKey(Keyspace keyspace, byte[] key) {
            byte[] result = new byte[key.length + 1];
            result[0] = (byte) keyspace.id();
            System.arraycopy(key, 0, result, 1, key.length);
            return result;
        }

        @Override
        public LogPosition applied() {
            return applied;
        }

        @Override
        public LogPosition durableApplied() {
            return durableApplied;
        }

        @Override
        public CompletableFuture<Void> commit(
                WriteBatch batch, LogPosition position, Durability durability) {
            map = new TreeMap<>(map);
            for (WriteBatch.Op op : batch.ops()) {
                switch (op) {
                    case WriteBatch.Put(var keyspace, var key, var value) ->
                            map.put(prefixedKey(keyspace, key), value);
                    case WriteBatch.Delete(var keyspace, var key) ->
                            map.remove(prefixedKey(keyspace, key));
                    case WriteBatch.Clear(var keyspace) ->
                            map.keySet().removeIf(key -> key[0] == (byte) keyspace.id());
                }
            }
            applied = position;
            writeToFile(durability == Durability.SYNC);
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public ReadView view() {
            return new View(map, applied);
        }

        @Override
        public SnapshotInstaller beginInstall(LogPosition position) {
            TreeMap<byte[], byte[]> receivedEntries = new TreeMap<>(Arrays::compareUnsigned);
            return new SnapshotInstaller() {
                @Override
                public void put(Keyspace keyspace, byte[] key, byte[] value) {
                    receivedEntries.put(prefixedKey(keyspace, key), value);
                }

                @Override
                public void commit() {
                    map = receivedEntries;
                    applied = position;
                    writeToFile(true);
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public long sizeOnDisk() {
            return sizeInUse();
        }

        @Override
        public long sizeInUse() {
            return map.values().stream().mapToLong(value -> value.length).sum();
        }

        @Override
        public void defragment() {}

        @Override
        public void verify() {}

        @Override
        public void close() {
            try {
                file.close();
            } catch (IOException e) {
                throw StorageException.of("cannot close", e);
            }
        }
    }

    private record View(TreeMap<byte[], byte[]> map, LogPosition applied) implements ReadView {
        @Override
        public byte[] get(Keyspace keyspace, byte[] key) {
            return map.get(NaiveStore.prefixedKey(keyspace, key));
        }

        @Override
        public Cursor cursor(Keyspace keyspace, byte[] from, byte[] to, boolean descending) {
            byte[] low = NaiveStore.prefixedKey(keyspace, from == null ? new byte[0] : from);
            byte[] high =
                    to == null
                            ? new byte[] {(byte) (low[0] + 1)}
                            : NaiveStore.prefixedKey(keyspace, to);
            var tail = low[0] == -1 && to == null ? map.tailMap(low, true) : null;
            var range =
                    tail != null
                            ? tail
                            : Arrays.compareUnsigned(low, high) > 0
                                    ? new TreeMap<byte[], byte[]>()
                                    : map.subMap(low, true, high, false);
            Iterator<Map.Entry<byte[], byte[]>> iterator =
                    (descending ? range.descendingMap() : range).entrySet().iterator();
            return new Cursor() {
                private Map.Entry<byte[], byte[]> current;

                @Override
                public boolean next() {
                    current = iterator.hasNext() ? iterator.next() : null;
                    return current != null;
                }

                @Override
                public byte[] key() {
                    return Arrays.copyOfRange(current.getKey(), 1, current.getKey().length);
                }

                @Override
                public byte[] value() {
                    return current.getValue();
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void close() {}
    }
}
