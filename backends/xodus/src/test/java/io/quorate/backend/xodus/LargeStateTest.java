package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests {@link TreeIndex} and {@link Defragmentation} on a store without its buffer. */
class LargeStateTest {
    private static final Keyspace KEYS = new Keyspace(1, "key");

    private final long seed = Long.getLong("seed", new Random().nextLong());
    private final Random random = new Random(seed);
    private final SimulatedDisk disk = new SimulatedDisk();
    private final TreeMap<Integer, byte[]> model = new TreeMap<>();
    private final CompletableFuture<LogPosition> positionAtSwitch = new CompletableFuture<>();
    private final StateStore store = open(disk);

    @AfterEach
    void close() {
        System.out.println("replay with -Dseed=" + seed);
        store.close();
    }

    @Test
    void repeatedLookupReadsOnlyItsValue() {
        fill(2000, 3000);
        assertContent(store, 2000);
        var reads = new AtomicInteger();
        Thread reader = Thread.currentThread();
        try (ReadView view = store.view()) {
            disk.injectFaults((_, _) -> {
                if (Thread.currentThread() == reader) reads.incrementAndGet();
            });
            for (int i = 0; i < 1000; i++) view.get(KEYS, key(random.nextInt(2000)));
        }
        // The checksums of a page can take another read.
        assertTrue(reads.get() < 1500, reads + " reads");
    }

    @Test
    void lookupsFollowChangesOfATreeWithThreeLevels() {
        int keyCount = 20_000;
        fill(keyCount, 1);
        for (int round = 0; round < 4; round++) {
            change(keyCount, 2000);
            assertContent(store, keyCount);
        }
    }

    @Test
    void commitsProceedDuringDefragmentationAndSurviveIt() throws InterruptedException {
        var defragmentation = startDefragmentation(() -> change(2500, 50));
        while (!defragmentation.isDone()) change(2500, 50);
        defragmentation.join();
        assertTrue(positionAtSwitch.join().index() > 1, "the commit has waited for the whole copy");
        assertContent(store, 2500);

        store.commit(new WriteBatch(), store.applied(), Durability.SYNC).join();
        try (StateStore recovered = open(disk.crash(random))) {
            assertContent(recovered, 2500);
        }
    }

    @Test
    void snapshotInstallEndsADefragmentation() throws InterruptedException {
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(9, 1))) {
            installer.prepare();
            startDefragmentation(installer::commit).join();
        }
        model.clear();
        assertContent(store, 2000);
        assertEquals(
                1,
                disk.files().keySet().stream()
                        .filter(path -> path.toString().endsWith(".mark"))
                        .count());
    }

    /** Runs an action, which is queued during the first step of the copy. */
    private CompletableFuture<Void> startDefragmentation(Runnable action)
            throws InterruptedException {
        fill(2000, 3000);

        var copying = new CompletableFuture<Void>();

        Thread actor = Thread.ofPlatform().unstarted(action);
        disk.injectFaults((operation, _) -> {
            if (!Thread.currentThread().getName().equals("quorate-state-commit")) return;
            if (operation == Operation.RENAME) positionAtSwitch.complete(store.applied());
            if (copying.isDone()) return;
            actor.start();
            Wait.until(() -> actor.getState() == Thread.State.WAITING);
            copying.complete(null);
        });
        var defragmentation =
                CompletableFuture.runAsync(store::defragment, Thread.ofPlatform()::start);
        copying.join();
        actor.join();
        return defragmentation;
    }

    private static StateStore open(SimulatedDisk disk) {
        return XodusStateStore.open(
                TestStorageEnv.forDirectory(Path.of("/state"))
                        .withFileIo(disk)
                        .with("unsafe-small-files", "true")
                        .with("file-bytes", "256KiB")
                        .with("cache-bytes", "1MiB"));
    }

    private void fill(int keyCount, int valueBytes) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < keyCount; i++) put(batch, i, valueBytes);
        store.commit(batch, new LogPosition(1, 1), Durability.SYNC).join();
    }

    /** Deletes keys, and writes values that are cached, read directly, and chunked. */
    private void change(int keyCount, int changeCount) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < changeCount; i++) {
            int key = random.nextInt(keyCount);
            if (random.nextBoolean()) {
                put(batch, key, random.nextInt(1 << random.nextInt(16)));
            } else {
                batch.delete(KEYS, key(key));
                model.remove(key);
            }
        }
        store.commit(batch, new LogPosition(store.applied().index() + 1, 1), Durability.LAZY)
                .join();
    }

    private void put(WriteBatch batch, int key, int valueBytes) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        batch.put(KEYS, key(key), value);
        model.put(key, value);
    }

    private void assertContent(StateStore actual, int keyCount) {
        try (ReadView view = actual.view()) {
            for (int i = 0; i <= keyCount; i++) {
                assertArrayEquals(model.get(i), view.get(KEYS, key(i)), "key " + i);
            }
        }
        assertEquals(
                model.values().stream().mapToLong(value -> 4 + value.length).sum(),
                actual.sizeInUse());
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }
}
