package io.quorate.engine.backup.format;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.engine.backup.capture.MapStore;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

class BackupFuzzTest {
    private static final String NAME = "object";

    @FuzzTarget(
            allowedExceptions = {
                CorruptObjectException.class,
                StorageException.IncompatibleFormatException.class
            })
    void object(byte[] input) throws IOException {
        byte[] object = input.clone();
        if (object.length >= Integer.BYTES) {
            ByteBuffer.wrap(object)
                    .putInt(object.length - Integer.BYTES, ObjectCodec.checksum(NAME, object));
        }
        ObjectCodec.decode(NAME, object, Optional.empty());
    }

    static List<byte[]> objectSeeds() {
        return segmentSeeds().stream()
                .map(content -> ObjectCodec.encode(NAME, content, content.length, Optional.empty()))
                .toList();
    }

    @FuzzTarget(allowedExceptions = CorruptObjectException.class)
    void segment(byte[] input) throws IOException {
        Segment segment = Segment.decode(NAME, input);
        assertEquals(input.length, segment.encodedBytes());
        assertDoesNotThrow(segment::end);
    }

    static List<byte[]> segmentSeeds() {
        return List.of(BackupFormatTest.SEGMENT.encode());
    }

    @FuzzTarget
    void name(byte[] input) throws IOException {
        String name = new String(input, ISO_8859_1);
        var store = new MapStore();
        store.objects.put(name, new byte[0]);
        var catalog = new Catalog(store);
        for (History history : catalog.histories()) {
            for (Generation generation : catalog.generations(history)) {
                catalog.contents(generation)
                        .manifest()
                        .ifPresent(m -> assertEquals(name, m.path()));
                catalog.segments(generation).forEach(s -> assertEquals(name, s.name().path()));
            }
        }
    }

    static List<String> nameSeeds() {
        String id = "00000000000000ab";
        String stamp = "000000000000007-r5-t1000-" + id + "-" + id + "." + id;
        String generation = "1000-" + id + "-" + id + "/" + stamp + "-first/";
        return List.of(
                generation + "manifest-1-20",
                generation + "log-000000000000007/000000000000007-" + stamp);
    }
}
