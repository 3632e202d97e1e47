package io.quorate.engine.backup.format;

import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.util.Optional;

/**
 * Downloads, verifies and decodes objects. Thread-safe.
 *
 * <p>Each method throws {@link CorruptObjectException} if the object is missing or corrupt, another
 * {@link IOException} if the store fails, and {@link StorageException.IncompatibleFormatException}
 * if the object needs another key or a later release.
 */
public final class BackupReader {
    private final BackupStore store;
    private final Optional<BackupDecorator> decorator;

    /**
     * Creates a reader.
     *
     * @param decorator decrypts the objects of encrypted histories, and is not used for others
     */
    public BackupReader(BackupStore store, Optional<BackupDecorator> decorator) {
        this.store = store;
        this.decorator = decorator;
    }

    /** Returns the manifest of a snapshot. */
    public Manifest readManifest(ManifestName name) throws IOException {
        String path = name.path();
        Manifest manifest = Manifest.decode(path, read(name.generation().history(), path));
        if (manifest.position().index() != name.generation().stamp().index()) {
            throw CorruptObjectException.invalid(path, "its index differs from its name");
        }
        return manifest;
    }

    /**
     * Returns a part of a snapshot. The parts from 0 to {@link ManifestName#parts}, exclusive, form
     * a stream of {@link io.quorate.engine.node.snapshot.SnapshotStreamCodec}.
     */
    public byte[] readPart(Generation generation, long part) throws IOException {
        return read(generation.history(), generation.partPath(part));
    }

    /** Returns a segment. The caller must check that it {@link Segment#continues} the log. */
    public Segment readSegment(SegmentName name) throws IOException {
        return decodeSegment(name, downloadSegment(name));
    }

    /** Returns a segment as it is stored. Its content can be 255 times as large. */
    public byte[] downloadSegment(SegmentName name) throws IOException {
        return download(name.generation().history(), name.path());
    }

    /** Verifies and decodes the result of {@link #downloadSegment}, without accessing the store. */
    public Segment decodeSegment(SegmentName name, byte[] object) throws CorruptObjectException {
        String path = name.path();
        Segment segment = Segment.decode(path, decode(name.generation().history(), path, object));
        if (segment.entries().getFirst().index() != name.firstIndex()
                || segment.entries().getLast().index() != name.lastIndex()) {
            throw CorruptObjectException.invalid(path, "its indexes differ from its name");
        }
        return segment;
    }

    private byte[] read(History history, String name) throws IOException {
        return decode(history, name, download(history, name));
    }

    private byte[] download(History history, String name) throws IOException {
        if (history.encrypted() && decorator.isEmpty()) {
            throw new StorageException.IncompatibleFormatException(
                    "backup history %s is encrypted; specify its storage decorator and key file"
                            .formatted(history.id()));
        }
        return store.get(name).orElseThrow(() -> new CorruptObjectException(name, "is missing"));
    }

    private byte[] decode(History history, String name, byte[] object)
            throws CorruptObjectException {
        return ObjectCodec.decode(name, object, decorator.filter(_ -> history.encrypted()));
    }
}
