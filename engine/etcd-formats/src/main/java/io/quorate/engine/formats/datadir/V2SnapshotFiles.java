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

/** The snapshots of etcd's v2 store in {@code member/snap}, named by term and index. */
final class V2SnapshotFiles {
    private static final String SUFFIX = ".snap";

    private V2SnapshotFiles() {}

    /**
     * The v2 store at a place in the log.
     *
     * @param storeJson as JSON
     */
    record V2SnapshotFile(WalPosition position, ByteString storeJson) {}

    /**
     * The newest one that is whole and whose place the log still has.
     *
     * @param onSkipped hears of each newer one, and why it was not taken
     */
    static Optional<V2SnapshotFile> newest(
            Path directory, Set<WalPosition> positionsInWal, Consumer<String> onSkipped)
            throws IOException {
        for (Path file : newestFirst(directory)) {
            Optional<Snapshot> snapshot = read(file);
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
            onSkipped.accept(file + " has no place in the log");
        }
        return Optional.empty();
    }

    private static List<Path> newestFirst(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) return List.of();
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().endsWith(SUFFIX))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    private static Optional<Snapshot> read(Path path) throws IOException {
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
