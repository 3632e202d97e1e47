package io.quorate.benchmarks.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

final class BenchmarkStorageEnvTest {
    @TempDir private Path directory;

    @Test
    void closeThrowsAfterBackgroundFailure() {
        BenchmarkStorageEnv storage = BenchmarkStorageEnv.forPlugin("file", Map.of(), directory);
        var first = new StorageException.FatalException("cannot write /data/1: I/O error", null);
        var second = new StorageException.FatalException("cannot merge /data/2", null);
        storage.reportFailure(first);
        storage.reportFailure(second);
        var thrown = assertThrows(IllegalStateException.class, storage::close);
        assertSame(first, thrown.getCause());
        assertEquals(List.of(second), List.of(first.getSuppressed()));
        assertTrue(thrown.getMessage().contains("cannot write /data/1"), thrown.getMessage());
    }

    @Test
    void closeSucceedsWithoutFailures() {
        try (BenchmarkStorageEnv storage =
                BenchmarkStorageEnv.forPlugin("file", Map.of(), directory)) {
            var log = storage.openLog();
            log.append(List.of(), new HardState(1, 0, 0)).join();
            log.close();
            assertEquals(1, storage.logSyncs());
        }
    }

    @Test
    void unknownPluginErrorListsInstalledPlugins() {
        var thrown =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> BenchmarkStorageEnv.forPlugin("floppy", Map.of(), directory));
        assertTrue(thrown.getMessage().contains("\"floppy\"; found: file"), thrown.getMessage());
    }
}
