package io.quorate.backend.xodus;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The {@code CURRENT} file, which names the active Xodus environment of a directory by its
 * generation: a number that increases with each snapshot install or defragmentation. Replacing the
 * file atomically is the commit point of those operations. Files of other generations are deleted
 * at open.
 */
final class CurrentGeneration {
    private static final String FILE_NAME = "CURRENT";
    private static final int FILE_BYTES = 8 + 8 + 4;
    private static final long MAGIC = 0x7175_6f72_786f_6447L;

    /** Number of checkpoints that an environment has before it acknowledges any data. */
    private static final long CHECKPOINTS_AT_CREATION = 2;

    private CurrentGeneration() {}

    /**
     * Opens the active environment of a directory, or creates the first one, and deletes stale
     * files. A new directory gets its format marker last, so if the marker exists, a missing {@code
     * CURRENT} means corruption.
     */
    static XodusDatabase openCurrent(
            StorageEnv env,
            StorageProvider.Part part,
            XodusSettings settings,
            FailureLatch failureLatch)
            throws IOException {
        FileIo io = env.io();
        Path directory = env.directory();
        FormatMarker marker = new FormatMarker(XodusStorageProvider.NAME, part, 1);
        boolean hasMarker = FormatMarker.find(io, directory).isPresent();
        if (hasMarker) marker.verifyOrCreate(io, directory);
        DirectoryLock.recover(io, directory);
        if (io.exists(directory.resolve(FILE_NAME))) {
            if (!hasMarker) marker.verifyOrCreate(io, directory);
            long generation = readGeneration(io, directory);
            deleteOtherGenerations(io, directory, generation);
            return XodusDatabase.open(io, directory, generation, settings, failureLatch);
        }
        if (hasMarker || holdsData(io, directory)) {
            throw new StorageException.CorruptionException(
                    directory.resolve(FILE_NAME)
                            + " is missing; restore the member from its peers or from a backup",
                    null);
        }
        // Delete data files first, so that a crash never leaves one without its checkpoint file.
        for (Path path : io.list(directory)) if (isDataFile(path)) io.delete(path);
        io.syncDirectory(directory);
        deleteOtherGenerations(io, directory, 0);
        XodusDatabase database = XodusDatabase.create(io, directory, 1, settings, failureLatch);
        try {
            activate(io, directory, 1);
            marker.verifyOrCreate(io, directory);
            return database;
        } catch (IOException | RuntimeException e) {
            database.close();
            throw e;
        }
    }

    /**
     * Copies the live records of the active environment to the next generation, activates that, and
     * returns it. The original must not change meanwhile. On a full disk, it stays the active one.
     */
    static XodusDatabase replaceWithCopy(
            StorageEnv env,
            XodusDatabase original,
            XodusSettings settings,
            FailureLatch failureLatch) {
        FileIo io = env.io();
        Path directory = env.directory();
        XodusDatabase copy;
        try {
            // An earlier attempt may have left files.
            deleteOtherGenerations(io, directory, original.generation());
            copy =
                    XodusDatabase.create(
                            io, directory, original.generation() + 1, settings, failureLatch);
        } catch (IOException e) {
            throw StorageException.of("cannot create a Xodus environment in " + directory, e);
        }
        try {
            original.copyTo(copy);
            copy.sync();
        } catch (RuntimeException | Error e) {
            copy.close();
            copy.delete();
            throw e;
        }
        try {
            activate(io, directory, copy.generation());
            return copy;
        } catch (IOException e) {
            // It is unknown which of the two is active, so neither may be written or deleted.
            copy.close();
            throw failureLatch.markUnexpected(e);
        }
    }

    /** Makes a generation the active one. The change is durable on return. */
    static void activate(FileIo io, Path directory, long generation) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES).putLong(MAGIC).putLong(generation);
        bytes.putInt(crc(bytes.array())).rewind();
        Path tempFile = directory.resolve(FILE_NAME + DirectoryLock.TEMP_SUFFIX);
        if (io.exists(tempFile)) io.delete(tempFile);
        try (FileIo.Channel channel = io.open(tempFile, FileIo.Mode.CREATE_NEW)) {
            channel.write(bytes, 0);
            channel.sync(true);
        }
        io.rename(tempFile, directory.resolve(FILE_NAME));
        io.syncDirectory(directory);
    }

    private static long readGeneration(FileIo io, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
            while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) continue;
        }
        boolean valid =
                !bytes.hasRemaining()
                        && bytes.getLong(0) == MAGIC
                        && bytes.getInt(16) == crc(bytes.array());
        if (!valid) {
            throw new StorageException.CorruptionException(
                    path + " is corrupt; restore the member from its peers or from a backup", null);
        }
        return bytes.getLong(8);
    }

    private static int crc(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, 16);
        return (int) crc.getValue();
    }

    /**
     * Returns whether a directory holds more data than a crash during its creation can leave
     * behind.
     */
    private static boolean holdsData(FileIo io, Path directory) throws IOException {
        long checkpointCount = 0;
        boolean hasDataFiles = false;
        for (Path path : io.list(directory)) {
            hasDataFiles |= isDataFile(path);
            if (!path.getFileName().toString().endsWith(".mark")) continue;
            try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
                Checkpoint latest = new Checkpoint.Area(channel, path, 0).read().latest();
                checkpointCount = Math.max(checkpointCount, latest.sequence());
            } catch (StorageException.CorruptionException e) {
                // The first write of the checkpoint file was torn. That write precedes all data
                // files, so no data was lost.
            }
        }
        return checkpointCount > CHECKPOINTS_AT_CREATION || checkpointCount == 0 && hasDataFiles;
    }

    private static boolean isDataFile(Path path) {
        return path.getFileName().toString().endsWith(".xd");
    }

    private static void deleteOtherGenerations(FileIo io, Path directory, long generation)
            throws IOException {
        String currentPrefix = XodusDatabase.filePrefix(generation);
        for (Path path : io.list(directory)) {
            String name = path.getFileName().toString();
            boolean isEnvironmentFile = name.endsWith(".xd") || name.endsWith(".mark");
            if (isEnvironmentFile && !name.startsWith(currentPrefix)) io.delete(path);
        }
    }
}
