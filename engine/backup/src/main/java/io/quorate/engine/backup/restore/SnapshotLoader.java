package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.Manifest;
import io.quorate.engine.node.snapshot.NewerClusterException;
import io.quorate.engine.node.snapshot.SnapshotStreamCodec;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.Optional;
import java.util.function.DoubleConsumer;
import java.util.function.Function;

/** Downloads the parts of a snapshot, and presents them as one stream. Not thread-safe. */
final class SnapshotLoader extends InputStream {
    private final long partCount;
    private final Prefetcher<Long, byte[]> parts;
    private final DoubleConsumer progress;
    private InputStream part = InputStream.nullInputStream();
    private long nextPart;

    private SnapshotLoader(BackupReader reader, ManifestName name, DoubleConsumer progress) {
        Generation generation = name.generation();
        this.partCount = name.parts();
        this.progress = progress;
        this.parts =
                new Prefetcher<>(
                        () -> nextPart < partCount ? Optional.of(nextPart++) : Optional.empty(),
                        generation::partPath,
                        number -> reader.readPart(generation, number));
    }

    /**
     * Passes a snapshot to an installer, and commits it if the snapshot is intact.
     *
     * @param progress receives the share of the parts that have been read
     * @throws UnusableObjectException if the manifest or a part cannot be used
     * @throws RestoreException if the backup store fails
     */
    static Manifest load(
            BackupReader reader,
            ManifestName name,
            Function<LogPosition, SnapshotInstaller> beginInstall,
            DoubleConsumer progress)
            throws IOException {
        Manifest manifest = Prefetcher.load(name.path(), name, reader::readManifest);
        try (var stream = new SnapshotLoader(reader, name, progress);
                SnapshotInstaller installer = beginInstall.apply(manifest.position())) {
            SnapshotStreamCodec.read(stream, installer);
            installer.commit();
            return manifest;
        } catch (UnusableObjectException | RestoreException | InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            String reason = e.getMessage() == null ? "it is truncated" : e.getMessage();
            String problem =
                    "the snapshot of backup object %s cannot be read: %s"
                            .formatted(name.path(), reason);
            throw e instanceof NewerClusterException
                    ? UnusableObjectException.unreadable(problem)
                    : UnusableObjectException.corrupt(problem);
        }
    }

    /** Describes a generation that has no manifest. */
    static String describeIncomplete(Generation generation) {
        return "the snapshot in %s has no manifest: its upload has not finished, or the manifest was deleted"
                .formatted(generation.path());
    }

    @Override
    public int read() throws IOException {
        return advance() ? part.read() : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) return 0;
        return advance() ? part.read(bytes, offset, length) : -1;
    }

    /** Moves on to a part with unread bytes, and returns whether there is one. */
    private boolean advance() throws IOException {
        while (part.available() == 0) {
            Optional<Long> number = parts.peek();
            if (number.isEmpty()) return false;
            progress.accept((double) number.get() / partCount);
            part = new ByteArrayInputStream(parts.take());
        }
        return true;
    }

    @Override
    public void close() {
        parts.close();
    }
}
