package io.quorate.engine.server.offline;

import io.quorate.api.common.Sha256;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.SnapshotInstaller;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;

/**
 * Computes a digest of the records that a restore installs. It does not depend on the layout of the
 * source, or on the names of the members. Not thread-safe.
 */
final class DigestingInstaller implements SnapshotInstaller {
    private final SnapshotInstaller delegate;
    private final MessageDigest digest = Sha256.newDigest();
    private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);

    DigestingInstaller(SnapshotInstaller delegate) {
        this.delegate = delegate;
    }

    @Override
    public void put(Keyspace keyspace, byte[] key, byte[] value) {
        if (!keyspace.equals(Keyspaces.MEMBERS)) {
            digest.update((byte) keyspace.id());
            add(key);
            add(value);
        }
        delegate.put(keyspace, key, value);
    }

    private void add(byte[] bytes) {
        digest.update(length.putInt(0, bytes.length).array());
        digest.update(bytes);
    }

    /**
     * Returns 64 bits of the digest of the records and of the log entries after them. Call once.
     */
    long digestWith(List<byte[]> entries) {
        entries.forEach(this::add);
        return ByteBuffer.wrap(digest.digest()).getLong();
    }

    @Override
    public void prepare() {
        delegate.prepare();
    }

    @Override
    public void commit() {
        delegate.commit();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
