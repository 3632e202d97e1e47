package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.DecoratedStorageProvider;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException.CorruptionException;
import io.quorate.spi.storage.StorageException.IncompatibleFormatException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.StorageDecoratorContract;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

class EncryptionTest {
    private static final Keyspace REVISIONS = new Keyspace(0, "revisions");
    private static final Keyspace USERS = new Keyspace(1, "users");
    private static final byte[] ONE = {1};
    private static final byte[] TWO = {2};

    private final StorageProvider backend = new FileStorageProvider();
    @TempDir Path keys;
    @TempDir Path directory;

    @Test
    void logEntryIsBoundToItsIndexTermAndType() {
        try (RaftLog log = withKeys("a").openLog(env())) {
            log.append(List.of(new LogEntry(1, 1, 0, ONE)), null).join();
        }
        byte[] ciphertext;
        try (RaftLog stored = backend.openLog(backendEnv())) {
            ciphertext = stored.read(1, 2, 0).getFirst().data();
        }
        for (LogEntry moved :
                List.of(
                        new LogEntry(2, 1, 0, ciphertext),
                        new LogEntry(1, 2, 0, ciphertext),
                        new LogEntry(1, 1, 1, ciphertext))) {
            try (RaftLog stored = backend.openLog(backendEnv())) {
                stored.append(List.of(moved), null).join();
            }
            try (RaftLog log = withKeys("a").openLog(env())) {
                assertThrows(
                        CorruptionException.class,
                        () -> log.read(moved.index(), moved.index() + 1, 0));
            }
        }
    }

    @Test
    void valueIsBoundToItsKeyAndStore() throws IOException {
        try (StateStore state = withKeys("a").openState(env())) {
            put(state, REVISIONS, ONE, ONE);
        }
        try (StateStore stored = backend.openState(backendEnv());
                ReadView view = stored.view()) {
            put(stored, REVISIONS, TWO, view.get(REVISIONS, ONE));
        }
        try (StateStore state = withKeys("a").openState(env());
                ReadView view = state.view()) {
            assertArrayEquals(ONE, view.get(REVISIONS, ONE));
            assertThrows(CorruptionException.class, () -> view.get(REVISIONS, TWO));
            assertThrows(CorruptionException.class, state::verify);
        }
        Path other = Files.createDirectory(keys.resolve("other"));
        withKeys("a").openState(TestStorageEnv.forDirectory(other)).close();
        Files.write(directory.resolve("DECORATOR"), Files.readAllBytes(other.resolve("DECORATOR")));
        try (StateStore state = withKeys("a").openState(env());
                ReadView view = state.view()) {
            assertThrows(CorruptionException.class, () -> view.get(REVISIONS, ONE));
        }
    }

    @Test
    void subkeyChangesAtItsMessageLimit() {
        var cipher = new RecordCipher((input, length) -> Arrays.copyOf(input, length), 3);
        Map<Long, Integer> messagesBySubkey = new HashMap<>();
        for (int i = 0; i < 9; i++) {
            byte[] ciphertext = cipher.encrypt(ONE, TWO);
            assertEquals(ONE.length + RecordCipher.OVERHEAD_BYTES, ciphertext.length);
            assertArrayEquals(ONE, cipher.decrypt(ciphertext, TWO, () -> "record"));
            messagesBySubkey.merge(ByteBuffer.wrap(ciphertext).getLong(), 1, Integer::sum);
        }
        assertEquals(List.of(3, 3, 3), List.copyOf(messagesBySubkey.values()));
    }

    @Test
    void storeNeedsRewriteOnceAnotherKeyIsPrimary() {
        withKeys("a").openLog(env()).close();
        assertFalse(withKeys("ab").needsRewrite(new NioFileIo(), directory, Part.LOG));
        assertTrue(withKeys("ba").needsRewrite(new NioFileIo(), directory, Part.LOG));
    }

    @Test
    void decoratedAndPlainStoresRejectEachOther(@TempDir Path plain) {
        withKeys("a").openLog(env()).close();
        assertThrows(IncompatibleFormatException.class, () -> backend.openLog(env()));
        TestStorageEnv plainEnv = TestStorageEnv.forDirectory(plain);
        backend.openLog(plainEnv).close();
        assertThrows(IncompatibleFormatException.class, () -> withKeys("a").openLog(plainEnv));
    }

    @Test
    void storeWithMissingPartIsNotRecreated() throws IOException {
        withKeys("a").openLog(env()).close();
        for (String name : List.of("DECORATOR", "backend")) {
            Path moved = Files.move(directory.resolve(name), directory.resolve("moved"));
            assertThrows(CorruptionException.class, () -> withKeys("a").openLog(env()));
            Files.move(moved, directory.resolve(name));
        }
        withKeys("a").openLog(env()).close();
    }

    @Test
    void closingViewReleasesSortMemoryOfItsCursors() {
        StorageProvider provider =
                StorageDecoratorContract.decorate(
                        new EncryptionProvider(),
                        TestKeys.settings(keys, "a"),
                        new MemoryStorageProvider());
        try (StateStore state = provider.openState(env())) {
            put(state, USERS, ONE, ONE);
            long idleBytes = state.memoryBytes();
            try (ReadView view = state.view()) {
                Cursor cursor = view.cursor(USERS, null, null, false);
                assertTrue(cursor.next());
                assertTrue(state.memoryBytes() > idleBytes);
            }
            assertEquals(idleBytes, state.memoryBytes());
        }
        assertEquals(0, directory.toFile().list().length);
    }

    @Test
    void malformedKeyFileIsRejectedWithoutShowingIt() {
        byte[] content = "# comment\npassword\n".getBytes(StandardCharsets.US_ASCII);
        String message =
                assertThrows(IllegalArgumentException.class, () -> new KeyFile(keys, content))
                        .getMessage();
        assertTrue(message.contains("line 2") && !message.contains("password"), message);
    }

    private static void put(StateStore state, Keyspace keyspace, byte[] key, byte[] value) {
        WriteBatch batch = new WriteBatch();
        batch.put(keyspace, key, value);
        state.commit(batch, new LogPosition(state.applied().index() + 1, 1), Durability.SYNC)
                .join();
    }

    private DecoratedStorageProvider withKeys(String letters) {
        return StorageDecoratorContract.decorate(
                new EncryptionProvider(), TestKeys.settings(keys, letters), backend);
    }

    private TestStorageEnv env() {
        return TestStorageEnv.forDirectory(directory);
    }

    private TestStorageEnv backendEnv() {
        return TestStorageEnv.forDirectory(directory.resolve("backend"));
    }
}
