package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.StartException;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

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
        Files.createFile(dataDir().resolve(MemberLayout.STAGING_LOCK_FILE));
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

    /** Each command first gives up once, which deletes the directories under its competitors. */
    @Test
    void exactlyOneOfCompetingCommandsPublishesItsData() throws Exception {
        for (int round = 0; round < 20; round++) {
            Path data = directory.resolve("data-" + round);
            var holders = new AtomicInteger();
            List<Callable<Optional<String>>> commands =
                    Stream.of("a", "b", "c")
                            .<Callable<Optional<String>>>map(
                                    name -> () -> compete(data, name, holders))
                            .toList();
            Set<String> winners = new TreeSet<>();
            try (var executor = Executors.newCachedThreadPool()) {
                for (var result : executor.invokeAll(commands)) {
                    result.get().ifPresent(winners::add);
                }
            }
            assertEquals(1, winners.size());
            assertEquals(winners, DataDirectory.listNames(MemberLayout.of(data).stateDir()));
            assertEquals(Set.of("member"), DataDirectory.listNames(data));
        }
    }

    /** Returns the name if this command has committed, and empty once another one has. */
    private static Optional<String> compete(Path data, String name, AtomicInteger holders)
            throws IOException {
        boolean hasGivenUp = false;
        while (!Files.exists(MemberLayout.of(data).memberDir())) {
            StagedDataDirectory target;
            try {
                target = StagedDataDirectory.acquire(data, Optional.empty());
            } catch (ConfigException | FileSystemException e) {
                continue; // locked, occupied, or just deleted
            }
            try (target) {
                assertEquals(1, holders.incrementAndGet());
                if (hasGivenUp) {
                    Files.createFile(target.begin().stateDir().resolve(name));
                    target.commit();
                    return Optional.of(name);
                }
                hasGivenUp = true;
                holders.decrementAndGet();
            }
        }
        return Optional.empty();
    }

    /** Windows can rename the staging directory only if the lock file is outside it. */
    @Test
    void lockIsHeldOutsideTheStagingDirectoryUntilAfterTheCommit() throws IOException {
        Path lockFile = dataDir().resolve(MemberLayout.STAGING_LOCK_FILE);
        try (var target = StagedDataDirectory.acquire(dataDir(), Optional.empty())) {
            target.begin();
            target.commit();
            assertThrows(StorageException.LockedException.class, () -> LockFile.acquire(lockFile));
        }
        assertFalse(Files.exists(lockFile));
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
