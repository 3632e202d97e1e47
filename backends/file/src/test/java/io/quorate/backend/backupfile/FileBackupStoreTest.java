package io.quorate.backend.backupfile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.backup.tck.BackupStoreContract;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs the TCK, and tests what is specific to files. */
class FileBackupStoreTest extends BackupStoreContract {
    private static final byte[] CONTENT = {1, 2, 3};

    @TempDir Path directory;

    @Override
    protected BackupStoreProvider provider() {
        return new FileBackupStoreProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return Map.of("min-free-bytes", "0");
    }

    @Override
    protected URI newLocation() throws IOException {
        return Files.createTempDirectory(directory, "a b").resolve("new/backups").toUri();
    }

    @Override
    protected URI failingLocation() throws IOException {
        return Files.createFile(directory.resolve("file")).toUri();
    }

    private BackupStore store() {
        return new FileBackupStore(directory, 0, InstantSource.system());
    }

    @Test
    void directoryWithTooManyEntriesIsNotListed() throws IOException {
        var store = new FileBackupStore(directory, 0, InstantSource.system(), 2);
        store.put("d/a", CONTENT);
        store.put("d/b", CONTENT);
        assertEquals(2, store.list("d").objects().size());
        Files.createFile(directory.resolve("d/foreign file"));
        Exception e = assertThrows(IOException.class, () -> store.list("d"));
        assertTrue(e.getMessage().contains("more than 2 entries"), e::toString);
    }

    @Test
    void onlyOwnerCanAccessNewFilesAndDirectories() throws Exception {
        Path root = directory.resolve("root");
        open(root.toUri()).put("d/object", CONTENT);
        assertEquals("rwx------", permissions(root));
        assertEquals("rwx------", permissions(root.resolve("d")));
        assertEquals("rw-------", permissions(root.resolve("d/object")));
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void readsCreateNothing() throws Exception {
        Path root = directory.resolve("root");
        BackupStore store = open(root.toUri());
        assertEquals(List.of(), store.list("").objects());
        assertTrue(store.get("object").isEmpty());
        assertFalse(Files.exists(root));
    }

    @Test
    void writeIntoReserveIsRefusedButDeletionWorks() throws IOException {
        store().put("old", CONTENT);
        var full = new FileBackupStore(directory, 1L << 50, InstantSource.system());
        IOException e = assertThrows(IOException.class, () -> full.put("new", CONTENT));
        assertTrue(e.getMessage().contains("file.min-free-bytes"), e::toString);
        full.delete("old");
        assertEquals(new Listing(List.of(), List.of()), full.list(""));
    }

    @Test
    void onlyAbandonedTemporaryFilesAreDeleted() throws IOException {
        Path temporary =
                Files.createDirectory(directory.resolve(FileBackupStore.TEMPORARY_DIRECTORY));
        Instant now = Instant.now();
        Path recent = Files.createFile(temporary.resolve("recent"));
        Path abandoned = Files.createFile(temporary.resolve("abandoned"));
        Files.setLastModifiedTime(
                abandoned,
                FileTime.from(now.minus(FileBackupStore.ABANDONED_AFTER).minusSeconds(1)));
        new FileBackupStore(directory, 0, InstantSource.fixed(now)).put("object", CONTENT);
        assertTrue(Files.exists(recent));
        assertFalse(Files.exists(abandoned));
    }

    @Test
    void failedWriteLeavesNoTemporaryFile() throws IOException {
        store().put("d/object", CONTENT);
        assertThrows(IOException.class, () -> store().put("d", CONTENT));
        assertEquals(
                0, directory.resolve(FileBackupStore.TEMPORARY_DIRECTORY).toFile().list().length);
    }

    @Test
    void deletionOfLastObjectDeletesItsDirectories() throws IOException {
        store().put("a/b/c/object", CONTENT);
        store().put("a/object", CONTENT);
        store().delete("a/b/c/object");
        assertEquals(List.of(), store().list("a").directories());
        assertTrue(store().get("a/object").isPresent());
    }

    @Test
    void writeSurvivesConcurrentDeletionOfItsDirectory() throws Exception {
        List<Future<?>> results = new ArrayList<>();
        try (ExecutorService executor = Executors.newFixedThreadPool(2)) {
            for (String name : List.of("a/b/first", "a/b/second")) {
                results.add(
                        executor.submit(() -> {
                            for (int i = 0; i < 100; i++) {
                                store().put(name, CONTENT);
                                assertTrue(store().get(name).isPresent());
                                store().delete(name);
                            }
                            return null;
                        }));
            }
        }
        for (Future<?> result : results) result.get();
    }

    @Test
    void foreignFilesAreNeitherListedNorLoaded() throws IOException {
        Files.createDirectory(directory.resolve("lost+found"));
        try (var file = new RandomAccessFile(directory.resolve("huge").toFile(), "rw")) {
            file.setLength(BackupStore.MAX_OBJECT_BYTES + 1L);
        }
        assertEquals(List.of(), store().list("").directories());
        assertThrows(IOException.class, () -> store().get("huge"));
    }

    @Test
    void everyOperationStatesWhyALocationIsUnusable() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
        Map.of(
                        file,
                        "not a directory",
                        file.resolve("below"),
                        "not a directory",
                        loop,
                        "symbolic links")
                .forEach((root, cause) -> {
                    var store = new FileBackupStore(root, 0, InstantSource.system());
                    for (Executable operation :
                            List.<Executable>of(
                                    () -> store.list(""),
                                    () -> store.list("d"),
                                    () -> store.get("object"),
                                    () -> store.put("object", CONTENT),
                                    () -> store.delete("object"))) {
                        Exception e = assertThrows(IOException.class, operation);
                        assertTrue(
                                e.getMessage().toLowerCase(Locale.ROOT).contains(cause),
                                e::toString);
                    }
                });
    }

    @Test
    void causeIsStatedIfTheJdkNamesOnlyTheFile() {
        Map.of(
                        new AccessDeniedException("/b"), "permission denied",
                        new NoSuchFileException("/b"), "no such file or directory",
                        new NotDirectoryException("/b"), "not a directory",
                        new FileAlreadyExistsException("/b"), "file exists",
                        new DirectoryNotEmptyException("/b"), "directory not empty",
                        new FileSystemLoopException("/b"), "FileSystemLoopException",
                        new AccessDeniedException("/b/.tmp"), "/b/.tmp: permission denied")
                .forEach((error, cause) -> {
                    Exception e = FileBackupStore.failure("list", Path.of("/b"), error);
                    assertTrue(e.getMessage().startsWith("cannot list /b: " + cause), e::toString);
                });
    }

    @Test
    void relativePathIsRejected() {
        Exception e =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> open(URI.create("file://var/backups")));
        assertTrue(e.getMessage().contains("file:///var/backups/etcd"), e::toString);
    }
}
