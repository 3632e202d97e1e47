package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.spi.storage.RaftLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Tests a single member on the file backend. */
class FileBackendTest {
    private static final Map<String, String> SMALL_SEGMENTS = Map.of("segment-bytes", "1048576");

    private final FileStorageProvider provider = new FileStorageProvider();

    @TempDir private Path directory;

    @Test
    void acknowledgedWritesSurviveRestart() throws IOException {
        long appliedIndex;
        try (var originalMember = start(TestMember.CONFIG).awaitReady()) {
            List<CompletableFuture<Result>> writes = new ArrayList<>();
            for (int i = 0; i < 2_000; i++) {
                writes.add(originalMember.put("k" + i % 100, "v" + i));
            }
            writes.forEach(TestMember::await);
            appliedIndex = originalMember.node.cluster().appliedIndex();
        }
        try (var restartedMember = start(TestMember.CONFIG)) {
            assertTrue(
                    restartedMember.node.cluster().appliedIndex() >= appliedIndex,
                    "the state store must not need a replay");
            restartedMember.awaitReady();
            assertEquals("v1999", text(restartedMember.get("k99").value()));
            assertEquals(2_001, restartedMember.node.state().revision());
            assertEquals(100, restartedMember.getAll().count());
        }
    }

    @Test
    void acknowledgedWritesSurviveKill() throws IOException {
        var random = new Random(7);
        int writeCount = 0;
        for (int run = 0; run < 8; run++) {
            NodeConfig config = TestMember.configWithSnapshotCount(50, 10);
            var member = start(config).awaitReady();
            for (int i = 0; i < writeCount; i++) {
                assertEquals("v" + i, text(member.get("k" + i).value()), "run " + run);
            }
            int targetWriteCount = writeCount + random.nextInt(200);
            while (writeCount < targetWriteCount) {
                await(member.put("k" + writeCount, "v" + writeCount));
                writeCount++;
            }
            // Stop without the final checkpoint and hard state.
            member.node.fail(new AssertionError("killed"));
            member.close();
            assertEquals("killed", await(member.failure).getMessage());
        }
        try (var finalMember = start(TestMember.CONFIG).awaitReady()) {
            assertEquals(writeCount, finalMember.getAll().count());
            assertEquals(writeCount + 1, finalMember.node.state().revision());
        }
    }

    @Test
    void logSizeStaysBoundedUnderContinuousWrites() throws IOException {
        String value = "x".repeat(10_000);
        long maxLogBytes = 24 << 20;
        int maxEntries = 1_500;
        RaftLog writtenLog = openLog();
        try (var member =
                start(TestMember.configWithSnapshotCount(500, 100), writtenLog).awaitReady()) {
            for (int round = 0; round < 40; round++) {
                List<CompletableFuture<Result>> writes = new ArrayList<>();
                for (int i = 0; i < 200; i++) {
                    writes.add(member.put("k" + i % 10, value));
                }
                writes.forEach(TestMember::await);
                // Compact the history, so that only the log grows.
                long revision = member.node.state().revision();
                await(member.node.kv().propose(new Command.Compact(revision, true)));
            }
            assertTrue(member.node.cluster().appliedIndex() > 8_000);
            // The log is compacted after the state store is flushed, which may finish after the
            // writes.
            Wait.until(() -> {
                await(member.put("k", value));
                return writtenLog.lastIndex() - writtenLog.baseIndex() < maxEntries;
            });
        }
        try (RaftLog log = openLog()) {
            assertTrue(log.lastIndex() - log.baseIndex() < maxEntries);
            assertTrue(log.sizeOnDisk() < maxLogBytes, () -> log.sizeOnDisk() + " bytes of log");
        }
    }

    private TestMember start(NodeConfig config) throws IOException {
        return start(config, openLog());
    }

    private TestMember start(NodeConfig config, RaftLog log) throws IOException {
        return new TestMember(
                config, log, provider.openState(TestStorage.env(subdirectory("state"))));
    }

    private RaftLog openLog() throws IOException {
        return provider.openLog(TestStorage.env(subdirectory("log"), SMALL_SEGMENTS));
    }

    private Path subdirectory(String name) throws IOException {
        return Files.createDirectories(directory.resolve(name));
    }
}
