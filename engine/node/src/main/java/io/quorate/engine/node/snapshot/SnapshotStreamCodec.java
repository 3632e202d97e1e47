package io.quorate.engine.node.snapshot;

import io.quorate.api.common.FairYield;
import io.quorate.api.common.MemberScope;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Streams a complete state in a format that is independent of the storage backend. Records are
 * sorted by keyspace and key, except for the blocks of an index checkpoint, which come first. Each
 * is encoded as
 *
 * <pre>
 * byte   keyspace ID
 * int    key length, followed by the key
 * int    value length, followed by the value
 * </pre>
 *
 * The stream ends with a zero byte and the record count as a long. It has no checksum; integrity is
 * left to the {@link io.quorate.spi.transport.Transport}.
 */
public final class SnapshotStreamCodec {
    private static final int END_MARKER = 0;
    private static final int BUFFER_BYTES = 64 << 10;

    /** Upper bound for a key or value; a larger length indicates corruption. */
    private static final int MAX_FIELD_BYTES = 1 << 30;

    /** A key or value may take a sixth of the heap, which exceeds the limit on peer messages. */
    private static final int HEAP_PER_FIELD_BYTE = 6;

    private static final byte[] PROTOCOL_KEY = MetaStore.key(ClusterProtocol.META_KEY);

    /** The blocks come first, because the sender may replace its checkpoint at any time. */
    private static final List<Keyspace> WITH_INDEX_CHECKPOINT =
            Stream.of(
                            List.of(Keyspaces.CHECKPOINT_BLOCKS),
                            Keyspaces.ALL,
                            List.of(Keyspaces.CHECKPOINT))
                    .flatMap(List::stream)
                    .toList();

    private static final Map<Integer, Keyspace> KEYSPACES_BY_ID = indexKeyspacesById();

    private SnapshotStreamCodec() {}

    private static Map<Integer, Keyspace> indexKeyspacesById() {
        Map<Integer, Keyspace> keyspacesById = new HashMap<>();
        WITH_INDEX_CHECKPOINT.forEach(keyspace -> keyspacesById.put(keyspace.id(), keyspace));
        return keyspacesById;
    }

    /** Writes the replicated state of a view. */
    public static void write(ReadView view, OutputStream target) throws IOException {
        write(view, Keyspaces.ALL, target);
    }

    /** Writes the replicated state of a view and its index checkpoint, for another member. */
    static void writeWithIndexCheckpoint(ReadView view, OutputStream target) throws IOException {
        write(view, WITH_INDEX_CHECKPOINT, target);
    }

    private static void write(ReadView view, List<Keyspace> keyspaces, OutputStream target)
            throws IOException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(target, BUFFER_BYTES));
        long recordCount = 0;
        var fairYield = new FairYield();
        for (Keyspace keyspace : keyspaces) {
            try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                while (cursor.next()) {
                    out.writeByte(keyspace.id());
                    write(out, cursor.key());
                    write(out, cursor.value());
                    recordCount++;
                    fairYield.yieldIfDue();
                }
            }
        }
        out.writeByte(END_MARKER);
        out.writeLong(recordCount);
        out.flush();
    }

    private static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /**
     * Reads the stream to its end and passes all records to the installer.
     *
     * @throws IOException if the stream fails or is malformed
     */
    public static void read(InputStream source, SnapshotInstaller installer) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(source, BUFFER_BYTES));
        long recordCount = 0;
        for (int id = in.readUnsignedByte(); id != END_MARKER; id = in.readUnsignedByte()) {
            Keyspace keyspace = KEYSPACES_BY_ID.get(id);
            if (keyspace == null) {
                throw new IOException(
                        "snapshot contains keyspace "
                                + id
                                + ", which is unknown to release "
                                + ServerVersion.ETCD
                                + "; upgrade this member first");
            }
            byte[] key = readField(in);
            byte[] value = readField(in);
            if (keyspace.equals(Keyspaces.META) && Arrays.equals(key, PROTOCOL_KEY)) {
                checkProtocol(value);
            }
            put(installer, keyspace, key, value);
            recordCount++;
        }
        long expectedRecords = in.readLong();
        if (expectedRecords != recordCount || in.read() >= 0) {
            throw new IOException(
                    "snapshot record count mismatch: expected "
                            + expectedRecords
                            + ", received "
                            + recordCount);
        }
    }

    private static void checkProtocol(byte[] record) throws IOException {
        try {
            var _ = ClusterProtocol.decode(record);
        } catch (StorageException.IncompatibleFormatException e) {
            throw new NewerClusterException(String.valueOf(e.getMessage()));
        } catch (StorageException.CorruptionException e) {
            throw new IOException("snapshot has a malformed cluster protocol record", e);
        }
    }

    private static void put(
            SnapshotInstaller installer, Keyspace keyspace, byte[] key, byte[] value)
            throws IOException {
        try {
            installer.put(keyspace, key, value);
        } catch (IllegalArgumentException e) {
            throw new IOException("snapshot record is out of order: " + e.getMessage(), e);
        }
    }

    private static byte[] readField(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_FIELD_BYTES) {
            throw new IOException("invalid field length " + length + " in snapshot");
        }
        if (length > MemberScope.current().heapBytes() / HEAP_PER_FIELD_BYTE) {
            throw new IOException(
                    "a snapshot record of %d bytes exceeds what this member's memory allows; raise its memory limit"
                            .formatted(length));
        }
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) {
            throw new IOException("snapshot is truncated inside a field");
        }
        return bytes;
    }
}
