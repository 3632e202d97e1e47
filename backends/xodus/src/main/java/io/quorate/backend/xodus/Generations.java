package io.quorate.backend.xodus;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.Stamp;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Which environment of a directory counts: the file {@code CURRENT} names it, and replacing that
 * file is what makes an install or a defragmentation happen, at once and for good. What belongs to
 * any other generation is a leftover.
 */
final class Generations {
    private static final String FILE = "CURRENT";
    private static final int BYTES = 8 + 8 + 4;
    private static final long MAGIC = 0x7175_6f72_786f_6447L;

    /** Marks that an environment has before anything in it was acknowledged. */
    private static final long MARKS_OF_CREATION = 2;

    private Generations() {}

    /**
     * Opens the current environment of a directory, or makes the first, and tidies up. The stamp of
     * a new directory is written last: where it exists, a missing {@code CURRENT} is corruption.
     */
    static Database openCurrent(
            StorageEnv env, StorageProvider.Part part, XodusSettings settings, Failure failure)
            throws IOException {
        FileIo io = env.io();
        Path directory = env.directory();
        Stamp stamp = new Stamp(XodusStorageProvider.NAME, part, 1);
        boolean stamped = Stamp.find(io, directory).isPresent();
        if (stamped) stamp.checkOrWrite(io, directory);
        DirectoryLock.recover(io, directory);
        if (io.exists(directory.resolve(FILE))) {
            if (!stamped) stamp.checkOrWrite(io, directory);
            long generation = read(io, directory);
            deleteOthers(io, directory, generation);
            return Database.open(io, directory, generation, settings, failure);
        }
        if (stamped || holdsData(io, directory)) {
            throw new StorageException.Corruption(
                    directory.resolve(FILE)
                            + " is missing; restore the member from its peers or from a backup",
                    null);
        }
        // Data files go first, so that a crash never leaves one without its mark.
        for (Path path : io.list(directory)) if (isDataFile(path)) io.delete(path);
        io.forceDirectory(directory);
        deleteOthers(io, directory, 0);
        Database first = Database.create(io, directory, 1, settings, failure);
        try {
            write(io, directory, 1);
            stamp.checkOrWrite(io, directory);
            return first;
        } catch (IOException | RuntimeException e) {
            first.close();
            throw e;
        }
    }

    /** Makes another environment the current one, durable on return. */
    static void write(FileIo io, Path directory, long generation) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(generation);
        bytes.putInt(crc(bytes.array())).rewind();
        Path draft = directory.resolve(FILE + DirectoryLock.DRAFT_SUFFIX);
        if (io.exists(draft)) io.delete(draft);
        try (FileIo.Channel channel = io.open(draft, FileIo.Mode.CREATE_NEW)) {
            channel.write(bytes, 0);
            channel.force(true);
        }
        io.rename(draft, directory.resolve(FILE));
        io.forceDirectory(directory);
    }

    private static long read(FileIo io, Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
            while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) continue;
        }
        boolean whole =
                !bytes.hasRemaining()
                        && bytes.getLong(0) == MAGIC
                        && bytes.getInt(16) == crc(bytes.array());
        if (!whole) {
            throw new StorageException.Corruption(
                    path + " is damaged; restore the member from its peers or from a backup", null);
        }
        return bytes.getLong(8);
    }

    private static int crc(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, 16);
        return (int) crc.getValue();
    }

    /** Returns whether a directory holds more than a crash during its creation can leave. */
    private static boolean holdsData(FileIo io, Path directory) throws IOException {
        long marks = 0;
        boolean dataFiles = false;
        for (Path path : io.list(directory)) {
            dataFiles |= isDataFile(path);
            if (!path.getFileName().toString().endsWith(".mark")) continue;
            try (FileIo.Channel channel = io.open(path, FileIo.Mode.READ)) {
                marks = Math.max(marks, Mark.read(channel, path).sequence());
            } catch (StorageException.Corruption e) {
                // Cut short in its first write, which precedes all data files.
            }
        }
        return marks > MARKS_OF_CREATION || marks == 0 && dataFiles;
    }

    private static boolean isDataFile(Path path) {
        return path.getFileName().toString().endsWith(".xd");
    }

    private static void deleteOthers(FileIo io, Path directory, long generation)
            throws IOException {
        String kept = Database.prefix(generation);
        for (Path path : io.list(directory)) {
            String name = path.getFileName().toString();
            boolean environment = name.endsWith(".xd") || name.endsWith(".mark");
            if (environment && !name.startsWith(kept)) io.delete(path);
        }
    }
}
