package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that a member that lost its log, its state store, their marker files or their plugin does
 * not start without its data.
 */
@Timeout(120)
class MissingFilesTest {
    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    void memberIsRejectedUntilTheMissingFilesAreBack(String plugin) throws Exception {
        Path dataDir = directory.resolve("crashed");
        try (LiveMember member = new LiveMember(directory.resolve("data"), plugin)) {
            member.put("key", "value");
            // The write is in the log only, and the state store looks like that of a new member.
            member.copyAsCrashed(dataDir);
        }
        for (Path partDirectory :
                List.of(
                        MemberLayout.of(dataDir).configuredLogDir(),
                        MemberLayout.of(dataDir).stateDir())) {
            List<Path> files =
                    DataDirectory.listNames(partDirectory).stream()
                            .map(partDirectory::resolve)
                            .toList();
            Path marker = partDirectory.resolve("STAMP");
            List<Path> filesExceptMarker = new ArrayList<>(files);
            filesExceptMarker.remove(marker);
            for (List<Path> lostPaths :
                    List.of(List.of(partDirectory), files, List.of(marker), filesExceptMarker)) {
                assertRejectedWithout(lostPaths, dataDir, partDirectory, plugin);
            }
        }
        try (LiveMember member = new LiveMember(dataDir, plugin)) {
            assertEquals("value", member.get("key"));
        }
    }

    @ParameterizedTest
    @CsvSource({"'', acme", "acme, file"})
    void dataOfAMissingPluginIsRejected(String decorator, String backend) throws Exception {
        new LiveMember(directory, "file").close();
        Path state = MemberLayout.of(directory).stateDir();
        Files.delete(state.resolve("STAMP"));
        new FormatMarker(new StorageName(decorator, backend).toString(), Part.STATE, 1)
                .verifyOrCreate(new NioFileIo(), state);

        String message =
                assertThrows(ConfigException.class, () -> new LiveMember(directory, "file").close())
                        .getMessage();

        assertTrue(message.startsWith(state + " was written with the plugin \"acme\""), message);
    }

    private void assertRejectedWithout(
            List<Path> lostPaths, Path dataDir, Path partDirectory, String plugin)
            throws IOException {
        Path backupDir = Files.createTempDirectory(directory, "backup");
        for (Path path : lostPaths) Files.move(path, backupDir.resolve(path.getFileName()));
        // Start twice: the first failed start must not create files that let the second succeed.
        for (int attempt = 0; attempt < 2; attempt++) {
            String message =
                    assertThrows(
                                    StorageException.CorruptionException.class,
                                    () -> new LiveMember(dataDir, plugin).close(),
                                    lostPaths::toString)
                            .getMessage();
            assertTrue(
                    message.contains(partDirectory.toString()) && message.contains("restore"),
                    message);
        }
        for (Path path : lostPaths) {
            DurableFiles.deleteTree(path);
            Files.move(backupDir.resolve(path.getFileName()), path);
        }
    }
}
