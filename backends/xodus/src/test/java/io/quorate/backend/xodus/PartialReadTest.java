package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Reads the ends of values that start and end at all kinds of page and chunk offsets. */
class PartialReadTest {
    private static final Keyspace KEYS = new Keyspace(1, "key");

    @Test
    void prefixAndSuffixMatchAcrossPageAndChunkBoundaries() {
        Random random = new Random(1);
        List<byte[]> values = new ArrayList<>();
        for (int length = 128; length < 9000; length += 3) values.add(new byte[length]);
        for (int excess : new int[] {0, 1, 15, 16, 17}) values.add(new byte[(1 << 20) + excess]);
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < values.size(); i++) {
            random.nextBytes(values.get(i));
            batch.put(KEYS, ByteBuffer.allocate(4).putInt(i).array(), values.get(i));
        }
        var env = TestStorageEnv.forDirectory(Path.of("state")).withFileIo(new SimulatedDisk());
        try (StateStore store = new XodusStorageProvider().openState(env)) {
            store.commit(batch, new LogPosition(1, 1), StateStore.Durability.SYNC).join();
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(KEYS, null, null, false)) {
                for (byte[] value : values) {
                    byte[] prefix = new byte[128];
                    byte[] suffix = new byte[16];
                    cursor.next();
                    assertEquals(value.length, cursor.readValuePrefixAndSuffix(prefix, suffix));
                    assertArrayEquals(Arrays.copyOf(value, 128), prefix);
                    assertArrayEquals(
                            Arrays.copyOfRange(value, value.length - 16, value.length), suffix);
                }
            }
        }
    }
}
