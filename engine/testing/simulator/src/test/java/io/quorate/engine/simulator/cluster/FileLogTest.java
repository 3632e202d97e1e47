package io.quorate.engine.simulator.cluster;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.storage.StableStorage;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;

/**
 * Runs simulated clusters on the file backend's log. Each crash cuts the power at a random I/O call
 * and tears sectors; the member continues with whatever the log recovers. The log has its own
 * threads, so a seed reproduces the run except for the exact point of the cut.
 */
class FileLogTest {
    private static final int SEEDS = Integer.getInteger("simulator.fileSeeds", 3);
    private static final long FIRST_SEED =
            Long.getLong("simulator.seed", new Random().nextLong() >>> 16);
    private static final long EVENTS = Long.getLong("simulator.events", 6_000);

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    private static int interruptedWrites;

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @Test
    @Tag("T1")
    @Tag("T2")
    @Tag("T22")
    void invariantsHoldWithTornFileWrites() {
        // Not every seed crashes during a write.
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS || interruptedWrites < 3; seed++) {
            try {
                new SimulatedCluster(
                                Scenario.GENERAL,
                                seed,
                                (machine, random) -> new FileStableStorage(random))
                        .run(EVENTS);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println(
                "simulator: " + interruptedWrites + " file log writes interrupted by a crash");
    }

    /** A file log on a simulated disk that can lose power. */
    private static final class FileStableStorage implements StableStorage {
        private static final int IO_CALLS_PER_WRITE = 2;

        private final RandomGenerator random;
        private SimulatedDisk disk = new SimulatedDisk();
        private RaftLog log;

        private FileStableStorage(RandomGenerator random) {
            this.random = random;
            this.log = openLog();
        }

        private RaftLog openLog() {
            return new FileStorageProvider()
                    .openLog(
                            TestStorageEnv.forDirectory(Path.of("log"))
                                    .withFileIo(disk)
                                    .with("segment-bytes", "65536"));
        }

        @Override
        public void write(LogImage.Op op) {
            switch (op) {
                case LogImage.Initialize(var identity) -> log.initialize(identity);
                case LogImage.Append(var entries, var hardState) ->
                        log.append(entries, hardState).join();
                case LogImage.Compact(long index) -> log.compact(index);
                case LogImage.Reset(long index, long term) -> log.reset(index, term);
            }
        }

        @Override
        public LogImage crash(List<LogImage.Op> inProgress) {
            disk.powerOffAfter(random.nextInt(IO_CALLS_PER_WRITE * inProgress.size() + 1));
            try {
                inProgress.forEach(this::write);
            } catch (StorageException | CompletionException interrupted) {
                interruptedWrites++;
            }
            SimulatedDisk recoveredDisk = disk.crash(new Random(random.nextLong()));
            try {
                log.close();
            } catch (StorageException poweredOff) {
                // Expected, because the disk is powered off.
            }
            disk = recoveredDisk;
            log = openLog();
            return readLogImage();
        }

        private LogImage readLogImage() {
            LogImage image = new LogImage();
            image.identity = log.identity();
            image.baseIndex = log.baseIndex();
            image.baseTerm = log.baseTerm();
            image.hardState = log.hardState();
            if (log.lastIndex() > log.baseIndex()) {
                List<LogEntry> entries =
                        log.read(log.baseIndex() + 1, log.lastIndex() + 1, Long.MAX_VALUE);
                image.entries.addAll(entries);
            }
            return image;
        }
    }
}
