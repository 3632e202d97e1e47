package io.quorate.etcdctl.command.utility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

final class MirrorJournalTest {
    @TempDir private Path directory;
    private final List<IOException> failures = new ArrayList<>();

    private static ByteString bytes(Object text) {
        return ByteString.copyFromUtf8(text.toString());
    }

    @Test
    void keepsTheLastTwoValuesOfEachLiveKeyInBoundedSpace() throws IOException {
        try (var journal = new MirrorJournal(failures::add)) {
            journal.open(directory, "journal", 1);
            journal.recordPut(bytes("deleted"), bytes("v"), 2);
            for (int i = 0; i < 60_000; i++) journal.recordPut(bytes("kept"), bytes(i), 3);
            journal.recordDeletion(journal.hash(bytes("deleted")));
        }
        Path file = directory.resolve("journal");
        assertTrue(Files.size(file) < 1 << 20);
        // An incomplete record.
        Files.write(file, new byte[7], StandardOpenOption.APPEND);

        try (var journal = new MirrorJournal(failures::add)) {
            var values =
                    new MirrorJournal.Values(
                            journal.hash(bytes(59_998)), journal.hash(bytes(59_999)));
            assertEquals(
                    Map.of(journal.hash(bytes("kept")), values),
                    journal.open(directory, "journal", 3));
        }
        assertEquals(List.of(), failures);
    }

    @Test
    void forgetsItsKeysIfTheSourceHasLostItsData() {
        try (var journal = new MirrorJournal(failures::add)) {
            journal.open(directory, "journal", 1);
            journal.recordPut(bytes("key"), bytes("v"), 9);
        }
        for (long sourceRevision : new long[] {1, 20}) {
            try (var journal = new MirrorJournal(failures::add)) {
                assertEquals(Map.of(), journal.open(directory, "journal", sourceRevision));
            }
        }
    }

    @Test
    void unusableDirectoryIsReportedOnce() throws IOException {
        try (var journal = new MirrorJournal(failures::add)) {
            journal.open(Files.createFile(directory.resolve("file")), "journal", 1);
            journal.recordPut(bytes("key"), bytes("v"), 2);
        }
        assertEquals(1, failures.size());
    }
}
