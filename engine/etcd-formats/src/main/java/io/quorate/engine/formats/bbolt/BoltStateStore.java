package io.quorate.engine.formats.bbolt;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/**
 * A read-only {@link StateStore} over a snapshot file, so that code written for a state store, such
 * as the KV hash, also works on a file. Values are not cached.
 *
 * <p>Mutating methods and descending cursors throw {@link UnsupportedOperationException}.
 */
public final class BoltStateStore implements StateStore {
    private static final byte[] CONSISTENT_INDEX_KEY = utf8("consistent_index");
    private static final byte[] TERM_KEY = utf8("term");
    private static final String META_BUCKET = "meta";

    private final BoltFile file;
    private final LogPosition applied;

    /**
     * Creates a store over a file. The caller keeps ownership of the file, and closes it after this
     * store.
     */
    public BoltStateStore(BoltFile file) {
        this.file = file;
        this.applied = new LogPosition(readMetaLong(CONSISTENT_INDEX_KEY), readMetaLong(TERM_KEY));
    }

    private long readMetaLong(byte[] name) {
        return SnapshotStatus.readValue(file, META_BUCKET, name)
                .filter(value -> value.length == Long.BYTES)
                .map(value -> ByteBuffer.wrap(value).getLong())
                .orElse(0L);
    }

    @Override
    public LogPosition applied() {
        return applied;
    }

    @Override
    public LogPosition durableApplied() {
        return applied;
    }

    @Override
    public ReadView view() {
        return new View();
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        throw readOnlyException();
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        throw readOnlyException();
    }

    @Override
    public void defragment() {
        throw readOnlyException();
    }

    private UnsupportedOperationException readOnlyException() {
        return new UnsupportedOperationException(file.path() + " is read-only");
    }

    @Override
    public long sizeOnDisk() {
        return file.sizeInBytes();
    }

    @Override
    public long sizeInUse() {
        return file.sizeInBytes();
    }

    @Override
    public void verify() {
        file.check();
    }

    @Override
    public void close() {}

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private final class View implements ReadView {
        @Override
        public LogPosition applied() {
            return applied;
        }

        @Override
        public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
            return SnapshotStatus.readValue(file, keyspace.name(), key).orElse(null);
        }

        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            if (descending) {
                throw new UnsupportedOperationException("descending cursors are not supported");
            }
            return file.cursor(utf8(keyspace.name()), from, toExclusive);
        }

        @Override
        public void close() {}
    }
}
