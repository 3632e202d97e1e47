package io.quorate.engine.node.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.TestStorage;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Tests valid and malformed snapshot streams. */
final class SnapshotStreamCodecTest {
    private static final LogPosition POSITION = new LogPosition(7, 2);

    @Test
    void transfersAllRecordsOfAllKeyspaces() throws IOException {
        byte[] stream = sampleStream();
        try (StateStore target = newStore()) {
            SnapshotInstaller installer = target.beginInstall(POSITION);
            SnapshotStreamCodec.read(new ByteArrayInputStream(stream), installer);
            installer.commit();
            assertEquals(POSITION, target.applied());
            try (ReadView view = target.view()) {
                for (Keyspace keyspace : Keyspaces.ALL) {
                    assertArrayEquals(value(keyspace), view.get(keyspace, key(1)));
                    assertArrayEquals(new byte[0], view.get(keyspace, key(2)));
                }
            }
            assertArrayEquals(stream, encodeSnapshot(target));
        }
    }

    @Test
    void rejectsStreamTruncatedAtAnyOffset() throws IOException {
        byte[] stream = sampleStream();
        for (int length = 0; length < stream.length; length++) {
            assertRejected(Arrays.copyOf(stream, length));
        }
    }

    @Test
    void rejectsTrailingBytes() throws IOException {
        byte[] stream = sampleStream();
        assertRejected(Arrays.copyOf(stream, stream.length + 1));
    }

    @Test
    void rejectsMissingRecord() throws IOException {
        byte[] stream = sampleStream();
        int recordLength =
                1 + Integer.BYTES + key(1).length + Integer.BYTES + firstValueLength(stream);
        IOException exception =
                assertRejected(Arrays.copyOfRange(stream, recordLength, stream.length));
        assertTrue(
                exception.getMessage().contains("record count mismatch"), exception.getMessage());
    }

    private static int firstValueLength(byte[] stream) {
        return ByteBuffer.wrap(stream).getInt(1 + Integer.BYTES + key(1).length);
    }

    @Test
    void rejectsRecordsOutOfOrder() throws IOException {
        Keyspace keyspace = Keyspaces.ALL.getFirst();
        ByteBuffer records = ByteBuffer.allocate(100);
        for (int number = 2; number >= 1; number--) {
            records.put((byte) keyspace.id());
            records.putInt(key(number).length).put(key(number)).putInt(0);
        }
        records.put((byte) 0).putLong(2);
        IOException exception = assertRejected(Arrays.copyOf(records.array(), records.position()));
        assertTrue(exception.getMessage().contains("out of order"), exception.getMessage());
    }

    @Test
    void rejectsUnknownKeyspaceWithUpgradeHint() {
        IOException exception = assertRejected(new byte[] {127, 0});
        assertTrue(exception.getMessage().contains("upgrade this member"), exception.getMessage());
    }

    @Test
    void rejectsInvalidLengthBeforeAllocating() {
        byte keyspaceId = (byte) Keyspaces.ALL.getFirst().id();
        assertRejected(new byte[] {keyspaceId, -1, -1, -1, -1});
        assertRejected(new byte[] {keyspaceId, 0x7f, -1, -1, -1});
    }

    private static IOException assertRejected(byte[] stream) {
        try (StateStore target = newStore();
                SnapshotInstaller installer = target.beginInstall(POSITION)) {
            return assertThrows(
                    IOException.class,
                    () -> SnapshotStreamCodec.read(new ByteArrayInputStream(stream), installer));
        }
    }

    /** Returns the stream of a state store with two records in each keyspace. */
    private static byte[] sampleStream() throws IOException {
        try (StateStore store = newStore()) {
            WriteBatch batch = new WriteBatch();
            for (Keyspace keyspace : Keyspaces.ALL) {
                batch.put(keyspace, key(1), value(keyspace));
                batch.put(keyspace, key(2), new byte[0]);
            }
            store.commit(batch, POSITION, Durability.SYNC).join();
            return encodeSnapshot(store);
        }
    }

    private static byte[] encodeSnapshot(StateStore store) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (ReadView view = store.view()) {
            SnapshotStreamCodec.write(view, out);
        }
        return out.toByteArray();
    }

    private static byte[] key(int number) {
        return ("key" + number).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] value(Keyspace keyspace) {
        return keyspace.toString().getBytes(StandardCharsets.UTF_8);
    }

    private static StateStore newStore() {
        return new MemoryStorageProvider().openState(TestStorage.env(null));
    }
}
