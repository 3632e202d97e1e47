package io.quorate.engine.formats.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.datadir.LoggedRequest;
import io.quorate.api.proto.datadir.Record;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Tests the recovery of the directories that crashes and leader changes leave behind. */
class EtcdMemberTest {
    @TempDir Path dataDir;

    private EtcdDirectoryBuilder wal;

    @BeforeEach
    void createWal() throws IOException {
        wal = new EtcdDirectoryBuilder(dataDir);
    }

    private void appendEntries(long firstIndex, long lastIndex, long term) {
        for (long index = firstIndex; index <= lastIndex; index++) {
            wal.appendEntry(index, term, LoggedRequest.getDefaultInstance());
        }
    }

    private void appendHardState(long term, long vote, long commit) {
        var state = io.quorate.api.proto.datadir.HardState.newBuilder();
        wal.appendRecord(
                Record.Kind.STATE,
                state.setTerm(term).setVote(vote).setCommit(commit).build().toByteArray());
    }

    private void writeDatabase(String name, long consistentIndex) throws IOException {
        try (OutputStream out = Files.newOutputStream(dataDir.resolve("member/snap/" + name))) {
            BoltWriter.plan(
                            sink -> {
                                sink.beginBucket("meta".getBytes(StandardCharsets.UTF_8));
                                sink.put(
                                        "consistent_index".getBytes(StandardCharsets.UTF_8),
                                        ByteBuffer.allocate(8).putLong(consistentIndex).array());
                            })
                    .writeTo(out);
        }
    }

    private EtcdMember open(long consistentIndex) throws IOException {
        wal.writeWalFile(512);
        writeDatabase("db", consistentIndex);
        return open();
    }

    private EtcdMember open() throws IOException {
        return EtcdMember.open(dataDir.resolve("member/snap"), dataDir.resolve("member/wal"));
    }

    /** Returns the log as {@code index@term} pairs. */
    private static String formatLog(EtcdMember member) throws IOException {
        List<String> entries = new ArrayList<>();
        member.forEachEntry(
                member.snapshot().index(),
                entry -> entries.add(entry.index() + "@" + entry.term()));
        return String.join(" ", entries);
    }

    private void assertRejected(String message) {
        var exception = assertThrows(StorageException.CorruptionException.class, this::open);
        assertTrue(exception.getMessage().contains(message), exception::getMessage);
    }

    @Test
    void keepsIdentityVoteAndUncommittedEntries() throws IOException {
        appendEntries(1, 4, 2);
        appendHardState(3, 7, 2);
        try (EtcdMember member = open(1)) {
            assertEquals(new LogIdentity(2, 1), member.identity());
            assertEquals(new HardState(3, 7, 2), member.hardState());
            assertEquals(new LogPosition(1, 2), member.applied());
            assertEquals("1@2 2@2 3@2 4@2", formatLog(member));
        }
    }

    @Test
    void appliedEntriesAreCommitted() throws IOException {
        appendEntries(1, 4, 2);
        appendHardState(2, 7, 2);
        try (EtcdMember member = open(3)) {
            assertEquals(new HardState(2, 7, 3), member.hardState());
        }
    }

    @Test
    void entryWithoutItsHardStateRaisesTheTerm() throws IOException {
        appendHardState(2, 7, 0);
        appendEntries(1, 1, 3);
        try (EtcdMember member = open(0)) {
            assertEquals(new HardState(3, 0, 0), member.hardState());
        }
    }

    @Test
    void dropsOverwrittenSuffixAcrossFiles() throws IOException {
        appendEntries(1, 5, 1);
        wal.cut();
        appendEntries(4, 6, 2);
        wal.cut();
        appendEntries(3, 4, 3);
        Files.writeString(dataDir.resolve("member/wal/0.tmp"), "not a WAL file");
        Files.writeString(
                dataDir.resolve("member/wal/0000000000000001-0000000000000006.wal.broken"), "torn");
        try (EtcdMember member = open(2)) {
            assertEquals("1@1 2@1 3@3 4@3", formatLog(member));
        }
    }

    /** etcd's {@code --force-new-cluster} replaces uncommitted entries within the same term. */
    @Test
    void laterEntryWinsWithinOneTerm() throws IOException {
        appendEntries(1, 3, 1);
        LoggedRequest replacement = LoggedRequest.newBuilder().setId(9).build();
        wal.appendEntry(2, 1, replacement);
        try (EtcdMember member = open(1)) {
            List<String> data = new ArrayList<>();
            member.forEachEntry(1, entry -> data.add(Arrays.toString(entry.data())));
            assertEquals(List.of(Arrays.toString(replacement.toByteArray())), data);
        }
    }

    @Test
    void logStartsAtLatestSnapshotAfterPurge() throws IOException {
        appendEntries(1, 3, 1);
        wal.cut();
        appendEntries(4, 6, 1);
        wal.appendSnapshotRecord(2, 1).appendSnapshotRecord(5, 1).cut();
        appendEntries(7, 7, 2);
        appendHardState(2, 0, 7);
        Files.delete(dataDir.resolve("member/wal/0000000000000000-0000000000000000.wal"));
        try (EtcdMember member = open(6)) {
            assertEquals(new LogPosition(5, 1), member.snapshot());
            assertEquals("6@1 7@2", formatLog(member));
        }
        Files.delete(dataDir.resolve("member/wal/0000000000000001-0000000000000004.wal"));
        assertRejected("is missing the entries before index 7");
    }

    @Test
    void receivedSnapshotReplacesDatabaseAndLongerLog() throws IOException {
        appendEntries(1, 9, 1);
        wal.appendSnapshotRecord(5, 2);
        appendHardState(2, 0, 5);
        writeDatabase("0000000000000005.snap.db", 4);
        try (EtcdMember member = open(1)) {
            assertTrue(member.database().path().endsWith("0000000000000005.snap.db"));
            assertEquals(new LogPosition(5, 2), member.applied());
            assertEquals("", formatLog(member));
        }
        Files.delete(dataDir.resolve("member/snap/0000000000000005.snap.db"));
        assertRejected("db is at index 1, but the WAL starts after index 5");
    }

    @Test
    void keepsEntriesWrittenTogetherWithReceivedSnapshot() throws IOException {
        appendEntries(1, 2, 1);
        wal.appendSnapshotRecord(5, 2);
        appendEntries(6, 7, 2);
        appendHardState(2, 0, 6);
        try (EtcdMember member = open(5)) {
            assertEquals("6@2 7@2", formatLog(member));
        }
    }

    @Test
    void ignoresReceivedSnapshotWithoutHardState() throws IOException {
        appendEntries(1, 2, 1);
        appendHardState(1, 0, 2);
        wal.appendSnapshotRecord(5, 2);
        writeDatabase("0000000000000005.snap.db", 5);
        try (EtcdMember member = open(2)) {
            assertTrue(member.database().path().endsWith("db"));
            assertEquals("1@1 2@1", formatLog(member));
        }
    }

    @Test
    void tornRecordIsIgnoredUnlessItWasApplied() throws IOException {
        appendEntries(1, 3, 1);
        Path file = wal.writeWalFile(0);
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 9));
        writeDatabase("db", 2);
        try (EtcdMember member = open()) {
            assertEquals("1@1 2@1", formatLog(member));
        }
        writeDatabase("db", 3);
        assertRejected("ends at index 2, but the member has committed index 3");
    }

    @Test
    void rejectsMissingDatabase() throws IOException {
        appendEntries(1, 3, 1);
        wal.writeWalFile(0);
        assertRejected("db is missing");
    }
}
