package io.quorate.engine.formats.datadir;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.Snapshot;
import io.quorate.api.proto.datadir.SnapshotFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Reads etcd's v2 store snapshots in {@code member/snap}, which are named by term and index. */
final class V2SnapshotFiles {
    private static final String SUFFIX = ".snap";

    private V2SnapshotFiles() {}

    /**
     * The v2 store as of a log position.
     *
     * @param storeJson the store in etcd's JSON format
     */
    record V2SnapshotFile(WalPosition position, ByteString storeJson) {}

    /**
     * Returns the newest snapshot that has a valid checksum and is recorded in the WAL.
     *
     * @param onSkipped receives a message for each newer snapshot, with the reason for skipping it
     */
    static Optional<V2SnapshotFile> readNewestValid(
            Path directory, Set<WalPosition> positionsInWal, Consumer<String> onSkipped)
            throws IOException {
        for (Path file : listNewestFirst(directory)) {
            Optional<Snapshot> snapshot = readIfValid(file);
            if (snapshot.isEmpty()) {
                onSkipped.accept(file + " does not match its checksum");
                continue;
            }
            WalPosition position =
                    new WalPosition(
                            snapshot.get().getPosition().getIndex(),
                            snapshot.get().getPosition().getTerm());
            if (positionsInWal.contains(position)) {
                return Optional.of(new V2SnapshotFile(position, snapshot.get().getData()));
            }
            onSkipped.accept(file + " is not recorded in the WAL");
        }
        return Optional.empty();
    }

    private static List<Path> listNewestFirst(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) return List.of();
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().endsWith(SUFFIX))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    private static Optional<Snapshot> readIfValid(Path path) throws IOException {
        try {
            SnapshotFile file = SnapshotFile.parseFrom(Files.readAllBytes(path));
            RollingCrc crc = new RollingCrc();
            crc.update(file.getData().toByteArray());
            if (file.getData().isEmpty() || crc.sum() != file.getCrc()) return Optional.empty();
            return Optional.of(Snapshot.parseFrom(file.getData()));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }
}
