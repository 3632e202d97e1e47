package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.quorate.api.common.ConfigException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Root works in the directory of another user, who tries to redirect it. */
class PathResolverTest {
    @TempDir Path directory;

    private Path home;
    private Path outside;

    @BeforeEach
    void createDirectories() throws IOException {
        assumeTrue(PathResolver.uid(directory) == 0, "requires root");
        home = giveAway(Files.createDirectory(directory.resolve("home")));
        outside = Files.createDirectory(directory.resolve("outside"));
        Files.createFile(outside.resolve("LOCK"));
        Files.createFile(outside.resolve("file"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "data/member.incomplete", "wal"})
    void restoreIsNotRedirectedWhileItRuns(String replaced) throws IOException {
        Path data = giveAway(Files.createDirectory(home.resolve("data")));
        try (var staging = StagedDataDirectory.acquire(data, Optional.of(home.resolve("wal")))) {
            staging.begin();
            Files.move(home.resolve(replaced), home.resolve("moved"));
            link(replaced, outside);

            DataDirectory staged = staging.begin();
            Files.createFile(staged.logDir().resolve("segment"));
            Files.createFile(staged.stateDir().resolve("table"));
            staging.commit();
        }
        try (Stream<Path> files = Files.list(outside)) {
            assertEquals(
                    List.of(outside.resolve("LOCK"), outside.resolve("file")),
                    files.sorted().toList());
        }
    }

    @Test
    void linkOfAnotherUserLeadsOnlyToItsOwnFiles() throws IOException {
        Path volume = giveAway(Files.createDirectory(directory.resolve("volume")));
        Path linkOfRoot = Files.createSymbolicLink(home.resolve("root"), outside);
        try (var resolver = new PathResolver()) {
            assertTrue(
                    Files.isSameFile(volume, resolver.resolve(link("own", Path.of("../volume")))));
            assertTrue(Files.isSameFile(outside, resolver.resolve(linkOfRoot)));
            // The owner of a process can change where its links in /proc lead.
            Path throughProc = Path.of("/proc/self/root" + volume);
            for (Path target :
                    List.of(outside, outside.resolve("missing"), linkOfRoot, throughProc)) {
                Path link = link("link", target);
                assertThrows(
                        ConfigException.class,
                        () -> resolver.createDirectories(link.resolve("new")),
                        target::toString);
                Files.delete(link);
            }
            assertThrows(IOException.class, () -> resolver.resolve(link("loop", Path.of("loop"))));
        }
    }

    @Test
    void privateDirectoryIsNeitherAnotherUsersNorALinkThatItCouldHaveRenamed() throws IOException {
        Path linkOfRoot = Files.createSymbolicLink(home.resolve("root"), outside);
        try (var resolver = new PathResolver()) {
            assertThrows(ConfigException.class, () -> resolver.createPrivateDirectory(home));
            assertThrows(ConfigException.class, () -> resolver.createPrivateDirectory(linkOfRoot));
        }
    }

    private Path link(String name, Path target) throws IOException {
        return giveAway(Files.createSymbolicLink(home.resolve(name), target));
    }

    private static Path giveAway(Path path) throws IOException {
        return Files.setAttribute(path, "unix:uid", 65534, NOFOLLOW_LINKS);
    }
}
