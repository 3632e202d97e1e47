package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.StartException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** Tests which targets an offline command accepts, and what it may delete in them. */
class StagedDataDirectoryTest {
    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"wal", "data/wal", "data/member/log"})
    void repeatedCommandReplacesLeftoversOfKilledCommand(String walName) throws IOException {
        Path wal = directory.resolve(walName);
        Files.createDirectories(dataDir().resolve("lost+found"));
        DataDirectory first;
        try (var target = StagedDataDirectory.acquire(dataDir(), Optional.of(wal))) {
            first = target.begin();
        }
        // Simulate the files left by a killed command, which, unlike a failed one, does not clean
        // up.
        Files.createFile(Files.createDirectories(first.logDir()).resolve("stale"));
        Files.createFile(Files.createDirectories(first.stateDir()).resolve("stale"));
        try (var target = StagedDataDirectory.acquire(dataDir(), Optional.of(wal))) {
            DataDirectory second = target.begin();
            Files.createFile(second.logDir().resolve("new"));
            Files.createFile(second.stateDir().resolve("new"));
            target.commit();
        }
        assertFalse(StagedDataDirectory.isIncomplete(dataDir()));
        assertEquals(Set.of("new"), MemberLayout.listData(wal));
        assertTrue(Files.exists(dataDir().resolve("member/wal").resolve(EtcdGuard.NAME)));
        assertEquals(Set.of("new"), DataDirectory.listNames(MemberLayout.of(dataDir()).stateDir()));
    }

    @Test
    void walDirectoryThatWasReusedMeanwhileIsNotDeleted() throws IOException {
        Path wal = directory.resolve("wal");
        try (var target = StagedDataDirectory.acquire(dataDir(), Optional.of(wal))) {
            target.begin();
        }
        DurableFiles.deleteTree(wal);
        Path otherMemberFile =
                Files.createFile(Files.createDirectory(wal).resolve("other-member-file"));
        assertTrue(claimError(Optional.of(wal)).contains(wal + " is not empty"));
        assertTrue(Files.exists(otherMemberFile));
    }

    @Test
    void secondCommandIsRejectedWhileTheFirstRuns() throws IOException {
        try (var target = StagedDataDirectory.acquire(dataDir(), Optional.empty())) {
            Path file = Files.createFile(target.begin().stateDir().resolve("file"));
            assertTrue(claimError(Optional.empty()).contains("another command is writing"));
            assertTrue(Files.exists(file));
        }
    }

    @Test
    void walDirectoryThatContainsTheDataDirectoryIsRejected() {
        assertTrue(
                claimError(Optional.of(directory)).contains("is or contains the data directory"));
        assertFalse(Files.exists(dataDir()));
    }

    @Test
    void memberStartsEmptyOnlyAfterTheStagingDirectoryIsRemoved() throws Exception {
        try (var target = StagedDataDirectory.acquire(dataDir(), Optional.empty())) {
            target.begin();
        }
        Path staging = dataDir().resolve(MemberLayout.INCOMPLETE_MEMBER_DIR);
        String message =
                assertThrows(StartException.class, () -> new LiveMember(dataDir(), "file").close())
                        .getMessage();
        assertTrue(message.contains("remove " + staging), message);
        DurableFiles.deleteTree(staging);
        new LiveMember(dataDir(), "file").close();
    }

    private Path dataDir() {
        return directory.resolve("data");
    }

    private String claimError(Optional<Path> walDir) {
        return assertThrows(
                        ConfigException.class,
                        () -> StagedDataDirectory.acquire(dataDir(), walDir).close())
                .getMessage();
    }
}
