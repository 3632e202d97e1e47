package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.DurableFiles;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig;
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

/**
 * Checks that a member that lost its log, its state or their marker files does not start without
 * its data.
 */
@Timeout(120)
class MissingFilesTest {
    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    void memberIsRejectedUntilTheMissingFilesAreBack(String plugin) throws Exception {
        Path data = directory.resolve("crashed");
        try (LiveMember member = new LiveMember(directory.resolve("data"), plugin)) {
            member.put("key", "value");
            // The write is in the log only, and the state looks like that of a new member.
            member.copyAsCrashed(data);
        }
        for (Path partDirectory : List.of(ServerConfig.logDir(data), ServerConfig.stateDir(data))) {
            List<Path> files =
                    DataDirectory.listNames(partDirectory).stream()
                            .map(partDirectory::resolve)
                            .toList();
            Path marker = partDirectory.resolve("STAMP");
            List<Path> allButMarker = new ArrayList<>(files);
            allButMarker.remove(marker);
            for (List<Path> lost :
                    List.of(List.of(partDirectory), files, List.of(marker), allButMarker)) {
                assertRejectedWithout(lost, data, partDirectory, plugin);
            }
        }
        try (LiveMember member = new LiveMember(data, plugin)) {
            assertEquals("value", member.get("key"));
        }
    }

    private void assertRejectedWithout(
            List<Path> lost, Path data, Path partDirectory, String plugin) throws IOException {
        Path aside = Files.createTempDirectory(directory, "aside");
        for (Path path : lost) Files.move(path, aside.resolve(path.getFileName()));
        // The first rejection must not create what lets the second start succeed.
        for (int start = 0; start < 2; start++) {
            String message =
                    assertThrows(
                                    StorageException.CorruptionException.class,
                                    () -> new LiveMember(data, plugin).close(),
                                    lost::toString)
                            .getMessage();
            assertTrue(
                    message.contains(partDirectory.toString()) && message.contains("restore"),
                    message);
        }
        for (Path path : lost) {
            DurableFiles.deleteTree(path);
            Files.move(aside.resolve(path.getFileName()), path);
        }
    }
}
