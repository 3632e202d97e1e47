package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.text.DurableFiles;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A member that lost its log, its state or their marker files does not start without its data. */
@Timeout(120)
class MissingFilesTest {
    @TempDir Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    void memberIsRejectedUntilTheMissingFilesAreBack(String plugin) throws Exception {
        Path data = folder.resolve("crashed");
        try (LiveMember member = new LiveMember(folder.resolve("data"), plugin)) {
            member.put("key", "value");
            // The write is in the log only, and the state looks like that of a new member.
            member.crashInto(data);
        }
        for (Path half : List.of(ServerConfig.logDir(data), ServerConfig.stateDir(data))) {
            List<Path> files = DataDirectory.names(half).stream().map(half::resolve).toList();
            Path stamp = half.resolve("STAMP");
            List<Path> allButStamp = new ArrayList<>(files);
            allButStamp.remove(stamp);
            for (List<Path> lost : List.of(List.of(half), files, List.of(stamp), allButStamp)) {
                assertRejectedWithout(lost, data, half, plugin);
            }
        }
        try (LiveMember member = new LiveMember(data, plugin)) {
            assertEquals("value", member.get("key"));
        }
    }

    private void assertRejectedWithout(List<Path> lost, Path data, Path half, String plugin)
            throws IOException {
        Path aside = Files.createTempDirectory(folder, "aside");
        for (Path path : lost) Files.move(path, aside.resolve(path.getFileName()));
        // The first rejection must not create what lets the second start succeed.
        for (int start = 0; start < 2; start++) {
            String message =
                    assertThrows(
                                    StorageException.Corruption.class,
                                    () -> new LiveMember(data, plugin).close(),
                                    lost::toString)
                            .getMessage();
            assertTrue(message.contains(half.toString()) && message.contains("restore"), message);
        }
        for (Path path : lost) {
            DurableFiles.deleteTree(path);
            Files.move(aside.resolve(path.getFileName()), path);
        }
    }
}
