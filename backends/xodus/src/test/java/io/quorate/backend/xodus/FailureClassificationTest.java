package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException.CorruptionException;
import io.quorate.spi.storage.StorageException.FatalException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.ExodusException;
import quorate.shaded.jetbrains.exodus.InvalidSettingException;
import quorate.shaded.jetbrains.exodus.env.Cursor;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests that only damaged data is corruption, for which automatic membership replaces a member. */
class FailureClassificationTest {
    private static final Path DIRECTORY = Path.of("/state");
    private static final XodusSettings SETTINGS =
            new XodusSettings(Part.STATE, 64 << 10, 1024, 256 << 10);
    private static final int KEY_COUNT = 2000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final TestStorageEnv env = TestStorageEnv.forDirectory(DIRECTORY);

    static List<Throwable> otherFailures() {
        return List.of(
                new NoSuchMethodError("another version of a library"),
                new OutOfMemoryError("thrown by the test"),
                new IllegalStateException("a defect"),
                new IOException("Input/output error"),
                new ClosedByInterruptException());
    }

    static List<RuntimeException> otherExceptionsOfXodus() {
        return List.of(
                new ExodusException("Environment is inoperative", new OutOfMemoryError()),
                new ExodusException("Can't read file", new IOException("Input/output error")),
                new ExodusException(new NoClassDefFoundError()),
                new ExodusException(new InterruptedException()),
                new InvalidSettingException("Unknown DataReaderWriterProvider"),
                new ExodusException("Transaction was already finished"));
    }

    @ParameterizedTest
    @MethodSource("otherExceptionsOfXodus")
    void otherExceptionOfXodusIsFatal(RuntimeException failure) {
        assertThrows(
                FatalException.class,
                () ->
                        XodusDatabase.callXodus(() -> {
                            throw failure;
                        }));
    }

    @ParameterizedTest
    @MethodSource("otherFailures")
    void failureOfAnyReadIsNotCorruption(Throwable failure) throws IOException {
        try (XodusDatabase database = create()) {
            fill(database);
        }
        Thread reader = Thread.currentThread();
        // Dense while the environment opens, and then sparser.
        for (int failingRead = 1; ; failingRead += 1 + failingRead / 16) {
            SimulatedDisk copy = disk.copy();
            AtomicInteger remaining = new AtomicInteger(failingRead);
            copy.injectFaults((operation, _) -> {
                if (operation != Operation.READ || Thread.currentThread() != reader) return;
                if (remaining.decrementAndGet() == 0) raise(failure);
            });
            try {
                assertEquals(KEY_COUNT, countKeys(copy));
            } catch (IOException | RuntimeException | LinkageError | OutOfMemoryError e) {
                assertFalse(e instanceof CorruptionException, "read " + failingRead + ": " + e);
            }
            assertNoCorruptionReported();
            if (remaining.get() > 0) return;
        }
    }

    /** Xodus then truncates its log to the start of the transaction. */
    @ParameterizedTest
    @MethodSource("otherFailures")
    void failureInTheMiddleOfACommitIsFatal(Throwable failure) throws IOException {
        try (XodusDatabase database = create()) {
            Thread writer = Thread.currentThread();
            disk.injectFaults((_, _) -> {
                if (Thread.currentThread() == writer) raise(failure);
            });
            // Large enough to be written to disk before the commit ends.
            ByteIterable value = XodusDatabase.toByteIterable(new byte[16 << 10]);

            var thrown =
                    assertThrows(
                            RuntimeException.class,
                            () -> database.update(txn -> put(database, txn, 1000, value)));

            disk.injectFaults((_, _) -> {});
            assertInstanceOf(FatalException.class, thrown);
            assertNoCorruptionReported();
        }
    }

    /** A page's checksum does not cover its address, so only Xodus can notice this damage. */
    @Test
    void fileWithTheContentOfAnotherIsCorruption() throws IOException {
        try (XodusDatabase database = create()) {
            fill(database);
        }
        List<Path> files =
                disk.list(DIRECTORY).stream().filter(p -> p.toString().endsWith(".xd")).toList();
        assertTrue(files.size() > 3, files::toString);
        for (Path target : files.subList(1, files.size())) {
            SimulatedDisk copy = disk.copy();
            ByteBuffer content = ByteBuffer.allocate(copy.files().get(files.getFirst()));
            try (FileIo.Channel from = copy.open(files.getFirst(), FileIo.Mode.READ);
                    FileIo.Channel to = copy.open(target, FileIo.Mode.READ_WRITE)) {
                from.read(content, 0);
                to.write(content.flip(), 0);
            }

            assertThrows(CorruptionException.class, () -> countKeys(copy), target::toString);
        }
    }

    private XodusDatabase create() throws IOException {
        return XodusDatabase.create(disk, DIRECTORY, 1, SETTINGS, new FailureLatch(env));
    }

    private static void fill(XodusDatabase database) {
        ByteIterable value = XodusDatabase.toByteIterable(new byte[150]);
        database.update(transaction -> put(database, transaction, KEY_COUNT, value));
        database.sync();
    }

    private static void put(
            XodusDatabase database, Transaction transaction, int count, ByteIterable value) {
        for (int i = 0; i < count; i++) {
            byte[] key = ByteBuffer.allocate(4).putInt(i).array();
            database.dataStore().put(transaction, XodusDatabase.toByteIterable(key), value);
        }
    }

    private int countKeys(SimulatedDisk source) throws IOException {
        try (var database =
                XodusDatabase.open(source, DIRECTORY, 1, SETTINGS, new FailureLatch(env))) {
            Transaction transaction = database.beginReadTransaction();
            try {
                return XodusDatabase.callXodus(() -> {
                    int count = 0;
                    try (Cursor cursor = database.dataStore().openCursor(transaction)) {
                        for (; cursor.getNext(); count++) cursor.getValue().getBytesUnsafe();
                    }
                    return count;
                });
            } finally {
                transaction.abort();
            }
        }
    }

    private void assertNoCorruptionReported() {
        for (var reported : env.reportedFailures()) {
            assertFalse(reported instanceof CorruptionException, reported::toString);
        }
    }

    private static void raise(Throwable failure) throws IOException {
        switch (failure) {
            case IOException e -> throw e;
            case RuntimeException e -> throw e;
            default -> throw (Error) failure;
        }
    }
}
