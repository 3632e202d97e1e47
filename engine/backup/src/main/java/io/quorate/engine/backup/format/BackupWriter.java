package io.quorate.engine.backup.format;

import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.LogEntry;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Encodes and uploads objects. Thread-safe. Each method returns the size of the object in the
 * store, and throws {@link IllegalArgumentException} if it would mix encrypted and plaintext
 * objects in one history.
 */
public final class BackupWriter {
    /** The maximum size of a segment or a part, before compression. */
    public static final int MAX_CONTENT_BYTES = ObjectCodec.MAX_CONTENT_BYTES;

    private final BackupStore store;
    private final Optional<BackupDecorator> decorator;

    /**
     * Creates a writer.
     *
     * @param decorator encrypts all objects, if present
     */
    public BackupWriter(BackupStore store, Optional<BackupDecorator> decorator) {
        this.store = store;
        this.decorator = decorator;
    }

    /** Returns whether this writer encrypts its objects. */
    public boolean encrypts() {
        return decorator.isPresent();
    }

    /** Creates a generation, so that others see it before it has any data. */
    public int writeStart(Generation generation) throws IOException {
        return put(generation.history(), generation.startPath(), new byte[0], 0);
    }

    /** Uploads the first {@code length} bytes of an array as a part of a snapshot stream. */
    public int writePart(Generation generation, long part, byte[] content, int length)
            throws IOException {
        return put(generation.history(), generation.partPath(part), content, length);
    }

    /** Completes a snapshot, all of whose parts have been uploaded. */
    public int writeManifest(ManifestName name, Manifest manifest) throws IOException {
        byte[] content = manifest.encode();
        return put(name.generation().history(), name.path(), content, content.length);
    }

    /** Uploads a segment, without the authentication tokens in its entries. */
    public int writeSegment(SegmentName name, Segment segment) throws IOException {
        List<LogEntry> entries = segment.entries().stream().map(TokenRedaction::redact).toList();
        boolean isRedacted =
                entries.stream()
                        .anyMatch(entry -> TokenRedaction.originalDigest(entry).isPresent());
        byte[] content = new Segment(segment.previous(), entries, segment.marks()).encode();
        byte version = isRedacted ? ObjectCodec.REDACTED_VERSION : ObjectCodec.BASE_VERSION;
        return put(name.generation().history(), name.path(), version, content, content.length);
    }

    private int put(History history, String name, byte[] content, int length) throws IOException {
        return put(history, name, ObjectCodec.BASE_VERSION, content, length);
    }

    private int put(History history, String name, byte version, byte[] content, int length)
            throws IOException {
        if (history.encrypted() != encrypts()) {
            throw new IllegalArgumentException(
                    "cannot mix encrypted and plaintext objects: " + name);
        }
        byte[] object = ObjectCodec.encode(name, version, content, length, decorator);
        store.put(name, object);
        return object.length;
    }
}
