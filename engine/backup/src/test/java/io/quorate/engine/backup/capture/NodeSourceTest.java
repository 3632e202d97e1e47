package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;

class NodeSourceTest {
    @Test
    void readsOnlyEntriesThatAreKnownToBeCommitted(@TempDir Path directory) {
        try (RaftLog log =
                new MemoryStorageProvider().openLog(TestStorageEnv.forDirectory(directory))) {
            log.initialize(new LogIdentity(1, 1));
            log.append(
                            LongStream.rangeClosed(1, 9)
                                    .mapToObj(i -> new LogEntry(i, 1, 0, new byte[1]))
                                    .toList(),
                            new HardState(1, 0, 2))
                    .join();
            log.compact(2);

            assertEquals(3, NodeSource.read(log, new LogPosition(5, 1), 3, 5, 100).size());
            assertEquals(List.of(), NodeSource.read(log, new LogPosition(5, 1), 2, 5, 100));
            assertEquals(List.of(), NodeSource.read(log, new LogPosition(5, 1), 3, 6, 100));
            // A snapshot has replaced the state, but not yet the log.
            assertEquals(List.of(), NodeSource.read(log, new LogPosition(5, 2), 3, 4, 100));
            assertEquals(List.of(), NodeSource.read(log, new LogPosition(50, 2), 3, 4, 100));
        }
    }
}
