package io.quorate.spi.toolkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

class NioFileIoTest {
    private final NioFileIo io = new NioFileIo();

    @TempDir Path directory;

    private Path createFile(String content) throws IOException {
        return Files.writeString(directory.resolve("file"), content);
    }

    @Test
    void directoryIsPrivateEvenIfItsParentIsNot() throws IOException {
        var ownerOnly = PosixFilePermissions.fromString("rwx------");
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));

        io.createDirectory(directory.resolve("index"));

        assertEquals(ownerOnly, Files.getPosixFilePermissions(directory.resolve("index")));
    }

    /** A backend reports a missing file as corruption. */
    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void fileThatCannotBeExaminedIsNotReportedAsMissing() throws IOException {
        Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));

        assertThrows(IOException.class, () -> io.exists(loop));
        assertFalse(io.exists(directory.resolve("missing")));
    }

    /** The C library translates its messages if Debian's libc-l10n is installed. */
    @Test
    @Tag("ci")
    @EnabledOnOs(OS.LINUX)
    void fullDiskIsRecognizedInAnotherLanguage() throws Exception {
        String classPath =
                System.getProperty("java.class.path")
                        + ":"
                        + System.getProperty("jdk.module.path", "");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var builder = new ProcessBuilder(java, "-cp", classPath, FullDiskWriter.class.getName());
        builder.environment().putAll(Map.of("LC_ALL", "C.UTF-8", "LANGUAGE", "de"));

        try (var output = builder.redirectErrorStream(true).start().inputReader()) {
            String error = output.readAllAsString();
            assertTrue(error.contains("DiskFullException"), error);
        }
    }

    static final class FullDiskWriter {
        static void main() throws IOException {
            try (var channel = new NioFileIo().open(Path.of("/dev/full"), FileIo.Mode.READ_WRITE)) {
                channel.write(ByteBuffer.allocate(1), 0);
            }
        }
    }

    @Test
    void readSucceedsOnInterruptedThread() throws IOException {
        try (FileIo.Channel channel = io.open(createFile("hello"), FileIo.Mode.READ)) {
            for (int i = 0; i < 3; i++) {
                Thread.currentThread().interrupt();
                ByteBuffer target = ByteBuffer.allocate(5);
                assertEquals(5, channel.read(target, 0));
                assertArrayEquals("hello".getBytes(), target.array());
                assertTrue(Thread.interrupted(), "the interrupt status must be preserved");
            }
        }
    }

    @Test
    void writeFailsOnInterruptedThread() throws IOException {
        try (FileIo.Channel channel = io.open(createFile("hello"), FileIo.Mode.READ_WRITE)) {
            Thread.currentThread().interrupt();
            assertThrows(
                    ClosedByInterruptException.class,
                    () -> channel.write(ByteBuffer.wrap(new byte[3]), 0));
            assertTrue(Thread.interrupted());
            assertThrows(IOException.class, () -> channel.sync(false));
        }
    }

    @Test
    void interruptingReaderDoesNotAffectWriter() throws Exception {
        try (FileIo.Channel channel = io.open(createFile("hello"), FileIo.Mode.READ_WRITE)) {
            AtomicReference<IOException> failure = new AtomicReference<>();
            AtomicBoolean done = new AtomicBoolean();
            CountDownLatch readStarted = new CountDownLatch(1);
            Thread reader =
                    Thread.ofPlatform()
                            .start(() -> {
                                try {
                                    while (!done.get()) {
                                        channel.read(ByteBuffer.allocate(5), 0);
                                        readStarted.countDown();
                                    }
                                } catch (IOException e) {
                                    failure.set(e);
                                }
                            });
            readStarted.await();
            for (int i = 0; i < 20_000; i++) reader.interrupt();
            done.set(true);
            reader.join();
            if (failure.get() != null) throw failure.get();
            channel.write(ByteBuffer.wrap("there".getBytes()), 0);
            channel.sync(false);
            ByteBuffer target = ByteBuffer.allocate(5);
            assertEquals(5, channel.read(target, 0));
            assertArrayEquals("there".getBytes(), target.array());
        }
    }

    @Test
    void createNewRejectsExistingFile() throws IOException {
        Path path = createFile("x");
        assertThrows(FileAlreadyExistsException.class, () -> io.open(path, FileIo.Mode.CREATE_NEW));
    }

    @Test
    void preallocateExtendsFileWithZeros() throws IOException {
        Path path = createFile("abc");
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ_WRITE)) {
            channel.preallocate(3_000_000);
            channel.sync(true);
            assertEquals(3_000_000, channel.size());
        }
        byte[] bytes = Files.readAllBytes(path);
        assertEquals('c', bytes[2]);
        for (int i = 3; i < bytes.length; i++) assertEquals(0, bytes[i]);
    }

    @Test
    void reserveExtendsFileWithZeros() throws IOException {
        Path path = createFile("abc");
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ_WRITE)) {
            channel.reserve(3_000_000);
        }
        assertArrayEquals(
                Arrays.copyOf(new byte[] {'a', 'b', 'c'}, 3_000_000), Files.readAllBytes(path));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void fallocateExtendsOnlyAnExistingFile() throws IOException {
        Path path = createFile("abc");
        Fallocate.tryExtend(path, 3_000_000);
        Fallocate.tryExtend(directory.resolve("missing"), 3_000_000);
        assertEquals(3_000_000, Files.size(path));
        assertEquals(List.of(path), io.list(directory));
    }

    @Test
    void preallocateFailsEarlyWhenSpaceIsInsufficient() throws IOException {
        try (FileIo.Channel channel = io.open(createFile("abc"), FileIo.Mode.READ_WRITE)) {
            assertThrows(FileIo.DiskFullException.class, () -> channel.preallocate(1L << 60));
            assertThrows(FileIo.DiskFullException.class, () -> channel.reserve(1L << 60));
            assertEquals(3, channel.size());
        }
    }

    @Test
    void listIsSortedAfterRenameAndDelete() throws IOException {
        for (String name : List.of("b", "a", "c")) {
            io.open(directory.resolve(name), FileIo.Mode.CREATE_NEW).close();
        }
        io.rename(directory.resolve("a"), directory.resolve("c"));
        io.delete(directory.resolve("b"));
        io.createDirectory(directory.resolve("d"));
        io.syncDirectory(directory);
        assertEquals(List.of(directory.resolve("c"), directory.resolve("d")), io.list(directory));
        assertTrue(io.exists(directory.resolve("c")));
    }

    @Test
    void lockExcludesSameProcessUntilClosed() throws Exception {
        Path path = directory.resolve("LOCK");
        AutoCloseable lock = io.lock(path);
        StorageException.LockedException exception =
                assertThrows(StorageException.LockedException.class, () -> io.lock(path));
        assertTrue(exception.getMessage().contains(directory.toString()));
        lock.close();
        io.lock(path).close();
    }

    @Test
    void writeToFullDiskThrowsDiskFullException() throws IOException {
        Path fullDevice = Path.of("/dev/full");
        org.junit.jupiter.api.Assumptions.assumeTrue(Files.exists(fullDevice));
        try (FileIo.Channel channel = io.open(fullDevice, FileIo.Mode.READ_WRITE)) {
            assertThrows(
                    FileIo.DiskFullException.class,
                    () -> channel.write(ByteBuffer.allocate(10), 0));
        }
    }
}
