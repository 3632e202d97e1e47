package io.quorate.engine.formats.datadir;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.HardState;
import io.quorate.api.proto.datadir.Record;
import io.quorate.api.proto.datadir.WalSnapshot;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files of an etcd write-ahead log. Each is named by its sequence number and the index of its
 * first entry, both as 16 hexadecimal digits.
 */
final class EtcdWal {
    private static final Pattern FILE_NAME = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.wal");

    private final Path directory;
    private final List<Path> files;
    private final long firstIndex;

    private EtcdWal(Path directory, List<Path> files, long firstIndex) {
        this.directory = directory;
        this.files = files;
        this.firstIndex = firstIndex;
    }

    /**
     * Lists the WAL files of a directory.
     *
     * @throws StorageException.IncompatibleFormatException if there are none
     * @throws StorageException.CorruptionException if their sequence has a gap
     */
    static EtcdWal open(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        long firstIndex = 0;
        long expectedSequence = 0;
        for (Path file : listSorted(directory)) {
            Matcher nameMatcher = FILE_NAME.matcher(file.getFileName().toString());
            if (!nameMatcher.matches()) continue;
            long sequence = Long.parseUnsignedLong(nameMatcher.group(1), 16);
            if (files.isEmpty()) firstIndex = Long.parseUnsignedLong(nameMatcher.group(2), 16);
            else if (sequence != expectedSequence) {
                throw new StorageException.CorruptionException(
                        "%s is missing the WAL file with sequence number %016x; restore it"
                                .formatted(directory, expectedSequence),
                        null);
            }
            expectedSequence = sequence + 1;
            files.add(file);
        }
        if (files.isEmpty()) {
            throw new StorageException.IncompatibleFormatException(
                    directory
                            + " has no etcd write-ahead log; if the WAL is in another directory,"
                            + " create a symbolic link to it here");
        }
        return new EtcdWal(directory, files, firstIndex);
    }

    private static List<Path> listSorted(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) return List.of();
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    /** Returns the last file, which a running etcd writes to. */
    Path lastFile() {
        return files.getLast();
    }

    /** Returns whether the WAL is complete from the first entry, with no file purged. */
    boolean startsAtIndexZero() {
        return firstIndex == 0;
    }

    /** Returns the positions of the snapshots that the WAL records. Reads the whole WAL. */
    Set<WalPosition> readSnapshotPositions() throws IOException {
        Set<WalPosition> positions = new HashSet<>();
        try (EtcdWalReader reader = new EtcdWalReader(files)) {
            for (Optional<Record> next = reader.next(); next.isPresent(); next = reader.next()) {
                if (next.get().getKind() == Record.Kind.SNAPSHOT) {
                    WalSnapshot snapshot = WalSnapshot.parseFrom(next.get().getData());
                    positions.add(new WalPosition(snapshot.getIndex(), snapshot.getTerm()));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw decodeFailure(e);
        }
        return positions;
    }

    /**
     * Passes each entry after {@code from} to the consumer, in order and once per index. An
     * uncommitted entry may be overwritten by a later one, so entries are buffered until the WAL
     * marks them as committed or ends.
     *
     * @return the highest commit index in the WAL
     */
    long replay(WalPosition from, Consumer<Entry> consumer) throws IOException {
        List<Entry> uncommittedEntries = new ArrayList<>();
        long deliveredIndex = from.index();
        long commitIndex = from.index();
        try (EtcdWalReader reader = new EtcdWalReader(files)) {
            for (Optional<Record> next = reader.next(); next.isPresent(); next = reader.next()) {
                Record record = next.get();
                if (record.getKind() == Record.Kind.ENTRY) {
                    bufferEntry(
                            Entry.parseFrom(record.getData()),
                            deliveredIndex,
                            uncommittedEntries,
                            reader);
                } else if (record.getKind() == Record.Kind.STATE) {
                    long commit = HardState.parseFrom(record.getData()).getCommit();
                    commitIndex = Math.max(commitIndex, commit);
                    deliveredIndex +=
                            deliver(
                                    uncommittedEntries,
                                    Math.clamp(
                                            commit - deliveredIndex, 0, uncommittedEntries.size()),
                                    consumer);
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw decodeFailure(e);
        }
        deliver(uncommittedEntries, uncommittedEntries.size(), consumer);
        return commitIndex;
    }

    private static void bufferEntry(
            Entry entry,
            long deliveredIndex,
            List<Entry> uncommittedEntries,
            EtcdWalReader reader) {
        long position = entry.getIndex() - deliveredIndex - 1;
        if (position < 0) return;
        if (position > uncommittedEntries.size()) {
            throw reader.corrupt("is missing the entries before index " + entry.getIndex());
        }
        uncommittedEntries.subList((int) position, uncommittedEntries.size()).clear();
        uncommittedEntries.add(entry);
    }

    private static int deliver(
            List<Entry> uncommittedEntries, int count, Consumer<Entry> consumer) {
        List<Entry> batch = uncommittedEntries.subList(0, count);
        batch.forEach(consumer);
        batch.clear();
        return count;
    }

    private StorageException.CorruptionException decodeFailure(InvalidProtocolBufferException e) {
        return new StorageException.CorruptionException(
                "cannot decode WAL record in " + directory + ": " + e.getMessage(), e);
    }
}
