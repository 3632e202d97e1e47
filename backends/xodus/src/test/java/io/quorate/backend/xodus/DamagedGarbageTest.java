package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Damages a page that only the garbage collector reads. The files must still shrink. */
class DamagedGarbageTest {
    private static final Path DIRECTORY = Path.of("/store");
    private static final Path FIRST_FILE = DIRECTORY.resolve("00000001-0000000000000000.xd");
    private static final Keyspace KEYSPACE = new Keyspace(1, "test");
    private static final int COUNT = 600;
    private static final int OBSOLETE = 100;
    private static final int KEPT = 20;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final TestStorageEnv env =
            TestStorageEnv.forDirectory(DIRECTORY).withFileIo(disk).with(SmallFiles.SETTINGS);

    @Test
    void stateStoreReplacesItsFiles() {
        try (StateStore store = XodusStateStore.open(env)) {
            var puts = new WriteBatch();
            for (int i = 0; i < COUNT; i++) puts.put(KEYSPACE, key(i), value(i));
            store.commit(puts, new LogPosition(1, 1), Durability.SYNC).join();
            // Too little garbage for a collection.
            delete(store, 0, OBSOLETE);
            disk.flipBit(FIRST_FILE, 30_000, 0);

            delete(store, OBSOLETE, COUNT - KEPT);
            Wait.until(
                    () -> !disk.exists(FIRST_FILE),
                    () -> disk.files() + " " + env.reportedFailures());
        }
        try (StateStore store = XodusStateStore.open(env);
                ReadView view = store.view()) {
            store.verify();
            for (int i = COUNT - KEPT; i < COUNT; i++) {
                assertArrayEquals(value(i), view.get(KEYSPACE, key(i)));
            }
        }
        assertEquals(List.of(), env.reportedFailures());
    }

    @Test
    void logReplacesItsFiles() {
        var hardState = new HardState(1, 1, COUNT);
        try (RaftLog log = new XodusStorageProvider().openLog(env)) {
            for (int i = 1; i <= COUNT; i++) {
                log.append(List.of(new LogEntry(i, 1, 0, value(i))), null).join();
            }
            log.append(List.of(), hardState).join();
            // Too little garbage for a collection.
            log.compact(4 * OBSOLETE);
        }
        // Xodus may stop before it reaches one particular file.
        for (long file = 0; file < 22; file++) {
            disk.flipBit(DIRECTORY.resolve("00000001-%016x.xd".formatted(file << 16)), 30_000, 0);
        }
        try (RaftLog log = new XodusStorageProvider().openLog(env)) {
            log.compact(COUNT - KEPT);
            Wait.until(
                    () -> !disk.exists(FIRST_FILE),
                    () -> disk.files() + " " + env.reportedFailures());
            log.append(List.of(new LogEntry(COUNT + 1, 1, 0, value(COUNT + 1))), null).join();
        }
        try (RaftLog log = new XodusStorageProvider().openLog(env)) {
            assertEquals(hardState, log.hardState());
            List<LogEntry> entries = log.read(COUNT - KEPT + 1, COUNT + 2, Long.MAX_VALUE);
            assertEquals(KEPT + 1, entries.size());
            for (LogEntry entry : entries) {
                assertArrayEquals(value((int) entry.index()), entry.data());
            }
        }
        assertEquals(List.of(), env.reportedFailures());
    }

    private static void delete(StateStore store, int from, int to) {
        var batch = new WriteBatch();
        for (int i = from; i < to; i++) batch.delete(KEYSPACE, key(i));
        store.commit(batch, new LogPosition(to, 1), Durability.SYNC).join();
    }

    private static byte[] key(int number) {
        return new byte[] {(byte) (number >> 8), (byte) number};
    }

    /** The last values are stored in chunks, and take several transactions to copy. */
    private static byte[] value(int number) {
        byte[] value = new byte[number > COUNT - KEPT ? 20_000 : 4_000];
        Arrays.fill(value, (byte) number);
        return value;
    }
}
