package io.quorate.engine.formats.bbolt;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.UnaryOperator;

/** Fuzz target for the bbolt reader. */
class BoltFuzzTest {
    private final Path path = FuzzInputs.createScratchDirectory().resolve("db");
    private final UnaryOperator<byte[]> corruptor = FuzzInputs.corruptorOf(validFile());

    /**
     * Reads the file without checking it first, as a follower does, and then again with the check.
     */
    @FuzzTarget(
            allowedExceptions = {
                StorageException.CorruptionException.class,
                StorageException.IncompatibleFormatException.class
            },
            maxLength = 48,
            saveGeneratedInputs = false)
    void file(byte[] input) throws IOException {
        byte[] bytes = corruptor.apply(input);
        for (int page = 0; page < 2; page++) {
            int from = page * BoltFormat.PAGE_BYTES + BoltFormat.PAGE_HEADER_BYTES;
            int to = from + BoltFormat.META_BYTES - Long.BYTES;
            BoltFormat.u64(bytes, to, BoltFormat.fnv1a(bytes, from, to));
        }
        Files.write(path, bytes, StandardOpenOption.CREATE);
        try (BoltFile file = BoltFile.open(path)) {
            new BoltStateStore(file).applied();
            for (byte[] bucket : file.bucketNames()) {
                try (BoltCursor cursor = file.cursor(bucket, null, null)) {
                    while (cursor.next()) cursor.value();
                }
            }
            SnapshotStatus.of(file);
        }
    }

    static List<byte[]> fileSeeds() {
        return List.of(new byte[0]);
    }

    @Test
    void cursorRejectsBranchThatRepeatsOneLeaf() throws IOException {
        byte[] bytes = validFile();
        int branchOffset = 2 * BoltFormat.PAGE_BYTES;
        while (BoltFormat.u16(bytes, branchOffset + 8) != BoltFormat.BRANCH) {
            branchOffset += BoltFormat.PAGE_BYTES;
        }
        int elementOffset = branchOffset + BoltFormat.PAGE_HEADER_BYTES;
        int leafOffset = (int) BoltFormat.u64(bytes, elementOffset + 8) * BoltFormat.PAGE_BYTES;
        BoltFormat.u16(bytes, leafOffset + 10, 0);
        BoltFormat.u16(bytes, branchOffset + 10, 50);
        for (int i = 1; i < 50; i++) {
            System.arraycopy(
                    bytes,
                    elementOffset,
                    bytes,
                    elementOffset + i * BoltFormat.ELEMENT_BYTES,
                    BoltFormat.ELEMENT_BYTES);
        }
        try (BoltFile file = BoltFile.open(Files.write(path, bytes));
                BoltCursor cursor = file.cursor("key".getBytes(UTF_8), null, null)) {
            assertThrows(StorageException.CorruptionException.class, cursor::next);
        }
    }

    /** Returns a file with an inline bucket, a branch page and overflow pages. */
    private static byte[] validFile() {
        BoltContent content =
                sink -> {
                    sink.beginBucket("key".getBytes(UTF_8));
                    for (int revision = 2; revision < 9; revision++) {
                        byte[] value = new byte[revision == 8 ? 5000 : 900];
                        var record =
                                new KeyValue(new byte[] {'k'}, 2, revision, revision - 1, value, 0);
                        sink.put(KeyRecords.revisionKey(revision), KeyRecords.encode(record));
                    }
                    sink.beginBucket("meta".getBytes(UTF_8));
                    sink.put("term".getBytes(UTF_8), ByteBuffer.allocate(8).putLong(2).array());
                };
        var out = new ByteArrayOutputStream();
        assertDoesNotThrow(() -> BoltWriter.plan(content).writeTo(out));
        return out.toByteArray();
    }
}
