package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Interrupt tests on real files, whose NIO channels close when a calling thread is interrupted.
 * While callers are interrupted continuously, the store must remain usable, and acknowledged writes
 * must survive a reopen.
 */
public abstract class InterruptContract {
    private static final int WRITES = 300;

    @TempDir Path directory;

    /** Returns the provider under test, which must be durable. */
    protected abstract StorageProvider provider();

    /** Returns settings that keep the files of the given part small. */
    protected Map<String, String> smallFileSettings(Part part) {
        return Map.of();
    }

    private TestStorageEnv env(Part part) {
        return TestStorageEnv.forDirectory(directory).with(smallFileSettings(part));
    }

    /** Runs {@code body} while another thread interrupts the current thread continuously. */
    private static void runWithInterrupts(Runnable body) throws InterruptedException {
        Thread callerThread = Thread.currentThread();
        AtomicBoolean done = new AtomicBoolean();
        Thread interrupter =
                Thread.ofPlatform()
                        .start(() -> {
                            while (!done.get()) {
                                callerThread.interrupt();
                                Thread.onSpinWait();
                            }
                        });
        try {
            while (!callerThread.isInterrupted()) Thread.onSpinWait();
            body.run();
        } finally {
            done.set(true);
            while (interrupter.isAlive()) {
                Thread.interrupted();
                try {
                    interrupter.join();
                } catch (InterruptedException e) {
                    // A final interrupt arrived; keep waiting for the interrupter to exit.
                }
            }
            Thread.interrupted();
        }
    }

    @Test
    void acknowledgedAppendsSurviveInterrupts() throws InterruptedException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.LOG), "the provider has no Raft log");
        RaftLog log = provider().openLog(env(Part.LOG));
        runWithInterrupts(() -> {
            for (int i = 1; i <= WRITES; i++) {
                CompletableFuture<Void> future =
                        log.append(java.util.List.of(RaftLogContract.entry(i, 1, 300)), null);
                if (i % 7 == 0) future.join();
                if (i % 50 == 0) {
                    LogEntry readEntry = log.read(i / 2, i / 2 + 1, Long.MAX_VALUE).getFirst();
                    assertArrayEquals(
                            RaftLogContract.entry(i / 2, 1, 300).data(), readEntry.data());
                }
            }
        });
        log.close();
        RaftLog reopened = provider().openLog(env(Part.LOG));
        assertEquals(WRITES, reopened.lastIndex());
        reopened.close();
    }

    @Test
    void syncedCommitsSurviveInterrupts() throws InterruptedException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.STATE), "the provider has no state store");
        StateStore store = provider().openState(env(Part.STATE));
        byte[] value = new byte[2000];
        new Random(3).nextBytes(value);
        runWithInterrupts(() -> {
            for (int i = 1; i <= WRITES; i++) {
                WriteBatch batch = new WriteBatch();
                batch.put(StateStoreContract.KEYS, WriterProcess.key(i), value);
                boolean sync = i % 20 == 0;
                store.commit(batch, new LogPosition(i, 1), sync ? Durability.SYNC : Durability.LAZY)
                        .join();
                if (i % 30 == 0) {
                    try (ReadView view = store.view()) {
                        byte[] key = WriterProcess.key(i / 2);
                        assertArrayEquals(value, view.get(StateStoreContract.KEYS, key));
                    }
                }
            }
        });
        store.close();
        StateStore reopened = provider().openState(env(Part.STATE));
        assertEquals(WRITES, reopened.applied().index());
        reopened.verify();
        reopened.close();
    }
}
