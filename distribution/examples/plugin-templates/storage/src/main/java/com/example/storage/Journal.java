package com.example.storage;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;

/**
 * The files that persist a store, numbered consecutively: a base file with all records, followed by
 * delta files with later changes.
 *
 * <p>Each file is written under a temporary name, synced and then renamed. After a crash it is
 * therefore either complete or absent, and a checksum mismatch always means corruption. A file is
 * committed by renaming the empty marker file {@code N.head} to its number, so the loss of the
 * newest file is detected too.
 *
 * <p>All I/O goes through {@link FileIo}, where the TCK injects faults. Not thread-safe, except for
 * {@link #bytes}.
 */
final class Journal {
    private static final String BASE = ".base";
    private static final String DELTA = ".delta";
    private static final String HEAD = ".head";

    private final FileIo io;
    private final Path directory;
    private long lastNumber;
    private volatile long bytes;

    /** A synced temporary file that is not yet part of the journal. */
    record StagedFile(Path path, long bytes) {}

    Journal(FileIo io, Path directory) {
        this.io = io;
        this.directory = directory;
    }

    /** Returns the total size of the committed files. */
    long bytes() {
        return bytes;
    }

    /** Creates the marker of an empty journal, unless the directory already has journal files. */
    void create() throws IOException {
        if (lastCommittedNumber().isPresent() || !listJournalFiles().isEmpty()) return;
        io.open(directory.resolve(0 + HEAD), FileIo.Mode.CREATE_NEW).close();
        io.syncDirectory(directory);
    }

    /** Rebuilds the state from the files. */
    HeapState replay() throws IOException {
        long head =
                lastCommittedNumber()
                        .orElseThrow(
                                () -> corruptionError(directory + " has no " + HEAD + " file"));
        List<Path> files =
                listJournalFiles().stream().filter(file -> fileNumber(file) <= head).toList();
        long firstNumber =
                files.stream()
                        .filter(file -> file.toString().endsWith(BASE))
                        .mapToLong(Journal::fileNumber)
                        .max()
                        .orElse(1);
        HeapState state = HeapState.EMPTY;
        long nextNumber = firstNumber;
        long totalBytes = 0;
        for (Path file : files) {
            // A crash may have prevented the deletion of older files.
            if (fileNumber(file) < firstNumber) continue;
            if (fileNumber(file) != nextNumber++) {
                throw corruptionError("the file before " + file + " is missing");
            }
            ByteBuffer content = read(file);
            totalBytes += content.limit();
            state =
                    state.with(
                            ChangeSet.decode(content)
                                    .orElseThrow(() -> corruptionError(file + " is corrupt")));
        }
        if (nextNumber <= head) {
            throw corruptionError("file " + head + " of " + directory + " is missing");
        }
        lastNumber = head;
        bytes = totalBytes;
        return state;
    }

    /** Appends a delta file, which is durable on return. */
    void append(ChangeSet changes) throws IOException {
        StagedFile stagedFile = stage("delta", changes);
        publish(stagedFile, DELTA);
        bytes += stagedFile.bytes();
    }

    /** Replaces all files with a new base file. The change is durable on return. */
    void replace(StagedFile base) throws IOException {
        publish(base, BASE);
        bytes = base.bytes();
        for (Path file : listJournalFiles()) {
            if (fileNumber(file) < lastNumber) io.delete(file);
        }
    }

    StagedFile stage(String name, ChangeSet changes) throws IOException {
        ByteBuffer content = changes.encode();
        StagedFile stagedFile =
                new StagedFile(
                        directory.resolve(name + DirectoryLock.TEMP_SUFFIX), content.limit());
        discard(stagedFile);
        try (FileIo.Channel file = io.open(stagedFile.path(), FileIo.Mode.CREATE_NEW)) {
            file.write(content, 0);
            file.sync(true);
        } catch (FileIo.DiskFullException e) {
            discard(stagedFile);
            throw e;
        }
        return stagedFile;
    }

    void discard(StagedFile stagedFile) throws IOException {
        if (io.exists(stagedFile.path())) io.delete(stagedFile.path());
    }

    private void publish(StagedFile stagedFile, String suffix) throws IOException {
        // A crash or a full disk may have left a file that was never committed.
        for (Path file : listJournalFiles()) {
            if (fileNumber(file) > lastNumber) io.delete(file);
        }
        io.rename(stagedFile.path(), directory.resolve((lastNumber + 1) + suffix));
        io.syncDirectory(directory);
        io.rename(directory.resolve(lastNumber + HEAD), directory.resolve((lastNumber + 1) + HEAD));
        lastNumber++;
        io.syncDirectory(directory);
    }

    private OptionalLong lastCommittedNumber() throws IOException {
        return io.list(directory).stream()
                .filter(file -> file.toString().endsWith(HEAD))
                .mapToLong(Journal::fileNumber)
                .max();
    }

    private ByteBuffer read(Path path) throws IOException {
        try (FileIo.Channel file = io.open(path, FileIo.Mode.READ)) {
            ByteBuffer content = ByteBuffer.allocate(Math.toIntExact(file.size()));
            while (content.hasRemaining() && file.read(content, content.position()) >= 0) continue;
            return content.flip();
        }
    }

    private List<Path> listJournalFiles() throws IOException {
        return io.list(directory).stream()
                .filter(file -> file.toString().endsWith(BASE) || file.toString().endsWith(DELTA))
                .sorted(Comparator.comparingLong(Journal::fileNumber))
                .toList();
    }

    private static long fileNumber(Path file) {
        String name = file.getFileName().toString();
        return Long.parseLong(name.substring(0, name.indexOf('.')));
    }

    private static StorageException corruptionError(String problem) {
        return new StorageException.CorruptionException(
                problem + "; restore the member from its peers or from a backup", null);
    }
}
