package io.quorate.engine.formats.datadir;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.HardState;
import io.quorate.api.proto.datadir.Metadata;
import io.quorate.api.proto.datadir.Record;
import io.quorate.api.proto.datadir.WalSnapshot;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An etcd write-ahead log whose checksums have been verified. Each file is named by its sequence
 * number and the index of its first entry, both as 16 hexadecimal digits. Entries are not held in
 * memory.
 */
final class EtcdWal {
    private static final Pattern FILE_NAME = Pattern.compile("([0-9a-f]{16})-[0-9a-f]{16}\\.wal");

    private final List<Path> files;
    private final String advice;
    private final WalIndex index = new WalIndex();

    /** The highest entry index and the total entry size of each file. */
    private final long[] maxIndexes;

    private final long[] entryBytes;
    private Metadata metadata = Metadata.getDefaultInstance();
    private HardState hardState = HardState.getDefaultInstance();

    /**
     * Reads all records.
     *
     * @param files the non-empty result of {@link #listFiles}
     * @param advice the next step, for error messages
     * @throws StorageException.CorruptionException if a record is corrupt
     */
    EtcdWal(List<Path> files, String advice) throws IOException {
        this.files = files;
        this.advice = advice;
        this.maxIndexes = new long[files.size()];
        this.entryBytes = new long[files.size()];
        try (EtcdWalReader reader = new EtcdWalReader(files, 0, advice)) {
            for (Optional<Record> next = reader.next(); next.isPresent(); next = reader.next()) {
                try {
                    add(next.get(), reader);
                } catch (InvalidProtocolBufferException e) {
                    throw reader.corrupt("has a record that cannot be decoded");
                }
            }
        }
    }

    private void add(Record record, EtcdWalReader reader) throws InvalidProtocolBufferException {
        switch (record.getKind()) {
            case ENTRY -> {
                Entry entry = Entry.parseFrom(record.getData());
                if (entry.getIndex() <= 0 || entry.getKind() == Entry.Kind.UNRECOGNIZED) {
                    throw reader.corrupt("has an invalid entry");
                }
                index.addEntry(entry.getIndex(), entry.getTerm(), reader.address());
                int file = reader.fileNumber();
                maxIndexes[file] = Math.max(maxIndexes[file], entry.getIndex());
                entryBytes[file] += record.getData().size();
            }
            case STATE -> {
                hardState = HardState.parseFrom(record.getData());
                index.setCommitIndex(hardState.getCommit());
            }
            case SNAPSHOT -> {
                WalSnapshot snapshot = WalSnapshot.parseFrom(record.getData());
                index.addSnapshot(new WalPosition(snapshot.getIndex(), snapshot.getTerm()));
            }
            case METADATA -> metadata = Metadata.parseFrom(record.getData());
            case CRC -> {}
            case NONE, UNRECOGNIZED -> throw reader.corrupt("has a record of an unknown type");
        }
    }

    /**
     * Returns the WAL files of a directory in sequence order, without temporary files and the
     * copies that etcd keeps of repaired files.
     *
     * @throws StorageException.CorruptionException if their sequence has a gap
     */
    static List<Path> listFiles(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        long expectedSequence = 0;
        for (Path file : listSorted(directory)) {
            Matcher nameMatcher = FILE_NAME.matcher(file.getFileName().toString());
            if (!nameMatcher.matches()) continue;
            long sequence = Long.parseUnsignedLong(nameMatcher.group(1), 16);
            if (!files.isEmpty() && sequence != expectedSequence) {
                throw new StorageException.CorruptionException(
                        "%s is missing the WAL file with sequence number %016x; restore it"
                                .formatted(directory, expectedSequence),
                        null);
            }
            expectedSequence = sequence + 1;
            files.add(file);
        }
        return files;
    }

    private static List<Path> listSorted(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) return List.of();
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    Metadata metadata() {
        return metadata;
    }

    /** Returns the last hard state that was written. */
    HardState hardState() {
        return hardState;
    }

    WalIndex index() {
        return index;
    }

    /** Returns an upper bound on the size of the entries after an index, in bytes. */
    long bytesAfter(long afterIndex) {
        long bytes = 0;
        for (int file = firstFileAfter(afterIndex); file < files.size(); file++) {
            bytes += entryBytes[file];
        }
        return bytes;
    }

    /** Passes the entries of the current log after an index to the consumer, in order. */
    void forEachEntry(long afterIndex, Consumer<Entry> consumer) throws IOException {
        try (EtcdWalReader reader = new EtcdWalReader(files, firstFileAfter(afterIndex), advice)) {
            for (Optional<Record> next = reader.next(); next.isPresent(); next = reader.next()) {
                if (next.get().getKind() != Record.Kind.ENTRY) continue;
                Entry entry = Entry.parseFrom(next.get().getData());
                if (entry.getIndex() > afterIndex
                        && index.isCurrent(entry.getIndex(), reader.address())) {
                    consumer.accept(entry);
                }
            }
        }
    }

    private int firstFileAfter(long afterIndex) {
        int file = 0;
        while (file < files.size() - 1 && maxIndexes[file] <= afterIndex) file++;
        return file;
    }
}
