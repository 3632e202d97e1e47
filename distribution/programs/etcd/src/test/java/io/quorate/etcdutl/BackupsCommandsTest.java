package io.quorate.etcdutl;

import static io.quorate.etcdutl.RecordedLog.LAST_INDEX;
import static io.quorate.etcdutl.RecordedLog.time;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.DurableFiles;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.Generation.Origin;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.BackupWriter;
import io.quorate.engine.backup.restore.HistoryIndex;
import io.quorate.engine.backup.restore.RestoreTarget;
import io.quorate.engine.backup.restore.Verifier;
import io.quorate.engine.node.snapshot.SnapshotStreamCodec;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.OfflineBackups;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.offline.SnapshotRestore;
import io.quorate.engine.server.plugin.BackupPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.state.StateWriter;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Runs the {@code backups} commands in-process on a file store. A restored snapshot file must
 * equal, byte for byte, the one that the member would have saved at that point.
 */
class BackupsCommandsTest {
    private static final int FORK_INDEX = 18;
    private static final PluginRegistry PLUGINS = PluginRegistry.load(Optional.empty());

    private static RecordedLog log;
    private static RecordedLog clone;

    @TempDir Path directory;

    private Path root;
    private Path outputs;
    private String url;
    private BackupStore store;
    private TestBackup backup;

    private record Run(int exitCode, String out, String err) {}

    /** Two generations. The second snapshot is in the middle of a segment of the first. */
    private record Layout(ManifestName first, ManifestName second, List<String> segments) {
        static final int[] LAST_INDEXES = {8, 15, 23, 31, LAST_INDEX};

        static Layout upload(TestBackup backup) throws IOException {
            ManifestName first = backup.snapshot(2, Origin.FIRST);
            ManifestName second = backup.snapshot(20, Origin.CONTINUATION);
            List<String> segments = new ArrayList<>();
            int previous = 2;
            for (int last : LAST_INDEXES) {
                segments.add(backup.segment(previous < 20 ? first : second, previous + 1, last));
                previous = last;
            }
            return new Layout(first, second, segments);
        }

        List<String> objectsOf(ManifestName snapshot) {
            return List.of(
                    snapshot.path(),
                    snapshot.generation().partPath(0),
                    snapshot.generation().partPath(1));
        }
    }

    private enum Corruption {
        FLIPPED_BIT,
        TRUNCATED,
        EMPTY,
        MISSING,
        FROM_ANOTHER_HISTORY
    }

    @BeforeAll
    static void recordLogs(@TempDir Path states) throws IOException {
        log = new RecordedLog(states.resolve("log"), Integer.MAX_VALUE);
        clone = new RecordedLog(states.resolve("clone"), FORK_INDEX);
    }

    @BeforeEach
    void openStore() throws IOException {
        root = directory.resolve("backups");
        outputs = Files.createDirectory(directory.resolve("outputs"));
        url = root.toUri().toString();
        store =
                BackupPlugins.openStore(
                        PLUGINS, url, Map.of("file", Map.of("min-free-bytes", "0")));
        backup = history(0xa, 7, 0, Optional.empty());
    }

    @AfterEach
    void closeStore() {
        store.close();
    }

    @Test
    void restoresExactlyTheTargetIndexTimeOrRevision() throws IOException {
        Layout.upload(backup);
        assertRestores(LAST_INDEX);
        // Around the boundaries of snapshots, segments and directories.
        for (int index : new int[] {2, 3, 7, 8, 9, 15, 16, 19, 20, 21, 23, 24, 39, LAST_INDEX}) {
            assertRestores(index, "--to-index=" + index);
            // Alternates between the first and the last moment of a state.
            assertRestores(index, "--to-time=" + time(index).plusMillis(index % 2 * 999));
        }
        for (long revision = 2; revision <= log.at(LAST_INDEX).revision(); revision++) {
            assertRestores(log.lastIndexOf(revision), "--to-revision=" + revision);
        }
        assertRestores(10, "--to-time=2026-01-31 10:00:10.5+01:00");
    }

    @Test
    void dataDirectoryEqualsTheOneThatSnapshotRestoreCreates() throws IOException {
        Layout.upload(backup);
        Path file = Files.write(directory.resolve("saved.db"), log.at(30).file());
        Path expected = directory.resolve("expected");
        Path actual = outputs.resolve("data");
        String bump = "--bump-revision=1000";
        succeed(
                run(
                        "snapshot",
                        "restore",
                        file.toString(),
                        "--data-dir=" + expected,
                        bump,
                        "--mark-compacted"));
        Run restore =
                succeed(
                        backups(
                                "restore",
                                "--data-dir=" + actual,
                                "--to-index=30",
                                bump,
                                "--mark-compacted"));
        assertContains(
                restore.out(),
                "Restored revision %d (log index 30)".formatted(log.at(30).revision()));
        assertContains(restore.out(), "--history=000000000000000a --to-index=30");
        assertContains(restore.err(), "replaying log", "] 100%");
        assertEquals(names(expected.resolve("member")), names(actual.resolve("member")));
        try (var a = OfflineState.open(expected, Optional.empty(), Map.of(), Duration.ZERO);
                var b = OfflineState.open(actual, Optional.empty(), Map.of(), Duration.ZERO);
                var reference = StateWriter.open(a.store());
                var state = StateWriter.open(b.store())) {
            assertEquals(log.at(30).revision(), state.revision());
            assertEquals(1000, state.minRestoreBump());
            assertEquals(reference.kv().hashKv(0), state.kv().hashKv(0));
            assertEquals(reference.membership().members(), state.membership().members());
            assertEquals(reference.auth().revision(), state.auth().revision());
            assertTrue(state.leases().get(27).isPresent());
            var records = new ByteArrayOutputStream();
            try (var view = state.storage().view()) {
                SnapshotStreamCodec.write(view, records);
            }
            assertContains(records.toString(ISO_8859_1), "user29", "/v2-30");
        }
        assertFails(backups("restore", "--data-dir=" + actual), "not empty");
    }

    @ParameterizedTest
    @EnumSource
    void corruptSegmentIsNamedWithTheLastRestorableRevision(Corruption corruption)
            throws IOException {
        Layout layout = Layout.upload(backup);
        for (int i = 0; i < layout.segments().size(); i++) {
            String name = layout.segments().get(i);
            int lastIndex = Layout.LAST_INDEXES[i];
            // Nothing records that a last segment existed.
            if (corruption == Corruption.MISSING && lastIndex == LAST_INDEX) continue;
            // The second snapshot replaces the first half of the segment that contains it.
            int intactIndex = i == 0 ? 2 : i == 2 ? 20 : Layout.LAST_INDEXES[i - 1];
            long revision = log.at(intactIndex).revision();
            String problem = corruption == Corruption.MISSING ? "is missing" : name + " is corrupt";
            byte[] original = inflict(corruption, name);
            assertFails(
                    backups(
                            "restore",
                            "--data-dir=" + outputs.resolve("data"),
                            "--to-index=" + lastIndex),
                    problem,
                    "the last restorable revision is %d (use --to-revision=%1$d)"
                            .formatted(revision));
            assertEquals(List.of(), names(outputs));
            assertContains(
                    assertRestores(intactIndex, "--to-revision=" + revision).err(),
                    "Warning: ",
                    problem);
            if (lastIndex < 20) assertRestores(LAST_INDEX);
            assertFails(backups("verify"), problem, "the last restorable revision is");
            store.put(name, original);
        }
        assertContains(succeed(backups("verify")).out(), "No corruption found");
    }

    @ParameterizedTest
    @EnumSource
    void corruptSnapshotIsReplacedByAnEarlierOne(Corruption corruption) throws IOException {
        Layout layout = Layout.upload(backup);
        for (ManifestName snapshot : List.of(layout.first(), layout.second())) {
            for (String name : layout.objectsOf(snapshot)) {
                // An interrupted upload has no manifest either.
                boolean looksUnfinished =
                        corruption == Corruption.MISSING && name.equals(snapshot.path());
                String problem =
                        looksUnfinished ? snapshot.generation().path() + " has no manifest" : name;
                byte[] original = inflict(corruption, name);
                if (snapshot.equals(layout.second())) {
                    assertContains(assertRestores(LAST_INDEX).err(), "Warning: ", problem);
                } else {
                    assertFails(
                            restoreToFile("--to-index=19"),
                            problem,
                            "the next snapshot has revision " + log.at(20).revision());
                }
                Run verify = backups("verify");
                assertEquals(looksUnfinished ? 0 : 1, verify.exitCode(), verify::toString);
                assertContains(verify.err(), problem);
                store.put(name, original);
            }
        }
    }

    @Test
    void overlappingSegmentsAreAppliedOnceAndReplaceEachOther() throws IOException {
        Layout layout = Layout.upload(backup);
        TestBackup deposed = backup.as(2, log);
        deposed.segment(layout.first(), 5, 6);
        deposed.segment(layout.first(), 7, 12);
        deposed.segment(layout.first(), 11, 19);
        deposed.segment(layout.first(), 22, LAST_INDEX);
        succeed(backups("verify"));
        assertRestores(19, "--to-index=19");
        assertRestores(11, "--to-time=" + time(11));
        assertRestores(LAST_INDEX);
        inflict(Corruption.FLIPPED_BIT, layout.segments().get(1));
        inflict(Corruption.MISSING, layout.segments().get(3));
        assertContains(assertRestores(19, "--to-index=19").err(), layout.segments().get(1));
        assertRestores(LAST_INDEX);
    }

    @Test
    void logsOfTwoClonesAreNeverMixed() throws IOException {
        ManifestName first = backup.snapshot(2, Origin.FIRST);
        backup.segment(first, 3, 21);
        String foreign = backup.as(2, clone).segment(first, 22, 30);
        assertFails(
                restoreToFile(),
                foreign + " does not continue",
                "revision is " + log.at(21).revision());
        assertFails(backups("verify"), foreign);

        backup.segment(first, 22, LAST_INDEX);
        assertContains(assertRestores(LAST_INDEX).err(), foreign);

        String fork = backup.as(2, clone).segment(first, 16, 21);
        assertFails(restoreToFile(), fork, "differ at log index " + FORK_INDEX);
        assertRestores(FORK_INDEX - 1, "--to-index=" + (FORK_INDEX - 1));
        assertFails(backups("verify"), "differ at log index " + FORK_INDEX);
    }

    @Test
    void verifyDetectsTheSnapshotOfAClone() throws IOException {
        backup.segment(backup.snapshot(2, Origin.FIRST), 3, LAST_INDEX);
        backup.as(2, clone).snapshot(25, Origin.CONTINUATION);
        assertFails(backups("verify"), "does not match the log before it");
        assertFails(restoreToFile(), "does not continue");
    }

    @Test
    void gapIsListedAndCannotBeRestoredInto() throws IOException {
        backup.segment(backup.snapshot(2, Origin.FIRST), 3, 12);
        ManifestName second = backup.snapshot(30, Origin.GAP);
        backup.segment(second, 31, LAST_INDEX);
        long before = log.at(12).revision();
        Run list = succeed(backups("list"));
        assertEquals(2, list.out().lines().count());
        assertContains(
                list.out(),
                "000000000000000a, 7, 2, %d, %s, %s, plaintext, "
                        .formatted(before, time(2), time(12)));
        assertContains(
                list.err(),
                "gap between revisions %d and %d".formatted(before, log.at(30).revision()));
        assertContains(succeed(backups("list", "-w", "table")).out(), "│ LAST REVISION │");
        assertContains(
                succeed(backups("verify", "-w", "json")).out(),
                "\"firstIndex\":30,\"lastIndex\":40}],\"problems\":[],\"warnings\":[\"log entries 13 to 30");
        for (String target : List.of("--to-revision=" + (before + 1), "--to-time=" + time(20))) {
            assertFails(
                    restoreToFile(target),
                    "13 to 30 were compacted",
                    "revision is " + before,
                    "next snapshot");
        }
        assertRestores(12, "--to-time=" + time(12));
        assertRestores(LAST_INDEX);

        store.delete(second.path());
        assertFails(restoreToFile(), "has no manifest", "revision is " + before);
        assertFails(backups("verify"), "not restorable", "revision is " + before);
        assertContains(succeed(backups("list")).err(), "its end is not restorable");
    }

    @Test
    void historyIsChosenOnlyIfNoOtherCanBeMeant() throws IOException {
        backup.segment(backup.snapshot(2, Origin.FIRST), 3, 20);
        TestBackup successor = history(0xb, 7, 21, Optional.empty());
        successor.segment(successor.snapshot(21, Origin.FIRST), 22, LAST_INDEX);
        assertRestores(LAST_INDEX);
        assertRestores(log.lastIndexOf(5), "--to-revision=5");
        assertRestores(20, "--history=000000000000000a");
        assertFails(restoreToFile("--history=b"), "no history \"b\"");
        assertFails(restoreToFile("--history="), "no history \"\"");

        // An empty cluster was started with the same flags.
        TestBackup empty = history(0xc, 7, 100, Optional.empty());
        empty.segment(empty.snapshot(2, Origin.FIRST), 3, 8);
        assertFails(restoreToFile(), "choose one with --history", "000000000000000b: cluster 7");
        assertFails(restoreToFile("--to-revision=3"), "choose one with --history");
        DurableFiles.deleteTree(root.resolve(empty.history().path()));

        for (TestBackup other :
                List.of(
                        history(0xd, 8, 100, Optional.empty()),
                        history(0xe, 7, 30, Optional.empty()))) {
            other.snapshot(LAST_INDEX, Origin.FIRST);
            assertFails(restoreToFile(), "choose one with --history");
            DurableFiles.deleteTree(root.resolve(other.history().path()));
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 3", "3, 2"})
    void historyThatIsAPrefixOfAnotherNeedsNoChoice(int prefixCreated, int fullCreated)
            throws IOException {
        TestBackup prefix = history(0xa, 7, prefixCreated, Optional.empty()).withFingerprints();
        TestBackup full = history(0xb, 7, fullCreated, Optional.empty()).withFingerprints();
        ManifestName start = prefix.snapshot(2, Origin.FIRST);
        prefix.segment(start, 3, 12);
        ManifestName snapshot = full.snapshot(5, Origin.FIRST);
        full.segment(snapshot, 6, 12);
        assertRestores(12);
        full.segment(snapshot, 13, LAST_INDEX);
        prefix.segment(start, 13, 15);
        assertRestores(LAST_INDEX);
        assertRestores(10, "--to-index=10");
        assertRestores(3, "--to-index=3");

        prefix.as(1, clone).segment(start, 16, 25);
        assertFails(restoreToFile(), "choose one with --history");
        assertFails(restoreToFile("--to-index=20"), "choose one with --history");
    }

    @Test
    void restoreToATimeWarnsIfTheNextWritesWereUploadedAfterARestart() throws IOException {
        ManifestName snapshot = backup.snapshot(2, Origin.FIRST);
        backup.segment(snapshot, 3, 10);
        backup.as(2, log).segment(snapshot, 11, LAST_INDEX, 20);
        assertContains(
                assertRestores(10, "--to-time=" + time(15)).err(),
                "Warning: writes from before the target time may be missing",
                "after revision " + log.at(10).revision(),
                time(20).toString());
        for (int index : new int[] {9, 35}) {
            Run run = assertRestores(index, "--to-time=" + time(index));
            assertFalse(run.err().contains("may be missing"), run::toString);
        }
    }

    @Test
    void emptyClusterDoesNotSucceedOneThatNeverWroteAV3Key() throws IOException {
        var writer = new BackupWriter(store, Optional.empty());
        var stamp = new BackupPosition(500, 1, time(0), 0, new WriterId(1, 1));
        writer.writeStart(new Generation(backup.history(), stamp, Origin.FIRST));
        history(0xb, 7, 1, Optional.empty()).snapshot(1, Origin.FIRST);
        assertFails(restoreToFile(), "choose one with --history");
    }

    @Test
    void restoreWithAKeyTakesAPlaintextHistoryOnlyByName() throws IOException {
        Layout.upload(backup);
        String key = "--storage-setting=encryption.key-file=" + keyFile(1);
        String named = "--history=" + backup.history().id();
        String dataDir = "--data-dir=" + outputs.resolve("data");

        for (String decorator : List.of("encryption", "none")) {
            assertFails(
                    backups("restore", dataDir, key, "--storage-decorator=" + decorator),
                    "is not encrypted",
                    named);
        }
        assertFails(restoreToFile(key), named);
        // The target selects the plaintext history, although there is an encrypted one.
        encryptedHistory(History.start(time(0), 7, 1, true)).snapshot(2, Origin.FIRST);
        assertFails(restoreToFile(key, "--to-index=25"), "is not encrypted", named);

        assertContains(assertRestores(LAST_INDEX, key, named).err(), "has not authenticated");
        succeed(backups("restore", dataDir, key, "--storage-decorator=encryption", named));
    }

    @Test
    void plaintextHistoryCannotTakeTheIdOfAnEncryptedOne() throws IOException {
        String key = "--storage-setting=encryption.key-file=" + keyFile(1);
        History deleted = History.start(time(0), 7, -1, true);
        History withEarlierId = new History(time(0), 7, 0xb, true);
        encryptedHistory(withEarlierId).snapshot(2, Origin.FIRST);

        for (History original : List.of(deleted, withEarlierId)) {
            Layout.upload(history(original.nonce(), 7, 0, Optional.empty()));
            assertFails(
                    restoreToFile(key, "--history=" + original.id(), "--to-index=25"),
                    "has the ID of an encrypted history");
        }
    }

    private TestBackup encryptedHistory(History history) throws IOException {
        return new TestBackup(encryptedWith(1).writer(), history, log, 1, false);
    }

    @Test
    void plaintextHistoryDoesNotSucceedAnEncryptedOne() throws IOException {
        var settings = Map.of("encryption", Map.of("key-file", keyFile(1)));
        history(0xa, 7, 0, Optional.of(BackupPlugins.decorator(PLUGINS, "encryption", settings)))
                .snapshot(2, Origin.FIRST);
        history(0xb, 7, 21, Optional.empty()).snapshot(21, Origin.FIRST);
        assertFails(restoreToFile(), "choose one with --history");
    }

    @ParameterizedTest
    @CsvSource({"30, -86400", "5, 86400"})
    void snapshotWithAWrongTimeDoesNotMisleadARestoreToATime(int index, int clockError)
            throws IOException {
        Layout.upload(backup);
        backup.snapshot(index, Origin.CONTINUATION, time(index).plusSeconds(clockError));
        assertRestores(10, "--to-time=" + time(10));
        assertRestores(25, "--to-time=" + time(25));
        String ambiguous = "--to-time=" + time(clockError < 0 ? 10 : 25);
        assertContains(succeed(restoreToFile(ambiguous)).err(), "the target time is ambiguous");
    }

    @Test
    void encryptedBackupNeedsItsKeyAndIsNeverStoredInPlaintextByDefault() throws IOException {
        Map<String, Map<String, String>> settings =
                Map.of("encryption", Map.of("key-file", keyFile(1)));
        Layout.upload(
                history(
                        0xa,
                        7,
                        0,
                        Optional.of(BackupPlugins.decorator(PLUGINS, "encryption", settings))));
        String key = "--storage-setting=encryption.key-file=" + keyFile(1);
        String wrongKey = "--storage-setting=encryption.key-file=" + keyFile(2);
        String dataDir = "--data-dir=" + outputs.resolve("data");
        assertContains(succeed(backups("list")).out(), "encrypted");
        assertFails(backups("verify"), "is encrypted", "encryption.key-file=FILE");
        assertAsksForKey(backups("verify", wrongKey));
        assertFails(backups("restore", dataDir), "is encrypted");
        assertFails(backups("restore", dataDir, key), "--storage-decorator=none");
        assertAsksForKey(backups("restore", dataDir, wrongKey, "--storage-decorator=encryption"));
        assertEquals(List.of(), names(outputs));
        succeed(backups("verify", key));
        assertContains(assertRestores(LAST_INDEX, key).err(), "is not encrypted");

        var storage =
                new ServerConfig.Storage(
                        "file", "file", settings, Optional.empty(), List.of(), "encryption");
        var member =
                new RestoredMember(
                        OptionalLong.of(0),
                        "default",
                        SnapshotRestore.DEFAULT_PEER_URL,
                        SnapshotRestore.DEFAULT_CLUSTER,
                        "token",
                        outputs.resolve("encrypted"),
                        Optional.empty(),
                        storage);
        try (var backups =
                new OfflineBackups(
                        new OfflineBackups.Source(url, Map.of(), Optional.empty(), storage))) {
            backups.restore(
                    new RestoreTarget.Latest(),
                    member,
                    (phase, fraction) -> assertFalse(hasPlaintext(outputs), phase));
        }
        succeed(backups("restore", dataDir, key, "--storage-decorator=none"));
        assertTrue(hasPlaintext(outputs));
    }

    @Test
    void missingKeyOfOneMemberIsNotCorruption() throws IOException {
        TestBackup first = encryptedWith(1);
        TestBackup second = encryptedWith(2);
        ManifestName snapshot = first.snapshot(2, Origin.FIRST);
        String early = first.segment(snapshot, 3, 12);
        second.segment(snapshot, 13, 20);
        first.segment(snapshot, 21, 25);
        String key = "--storage-setting=encryption.key-file=" + keyFile(1);
        assertAsksForKey(restoreToFile(key));
        assertAsksForKey(restoreToFile(key, "--to-time=" + time(22)));
        assertAsksForKey(backups("verify", key));
        assertContains(
                backups("verify", key, "-w=json").out(),
                "\"lastIndex\":12}],\"problems\":[]",
                "\"unreadable\"");
        assertRestores(12, key, "--to-index=12");

        // Another copy replaces the segment, but nothing replaces a snapshot after a gap.
        first.segment(snapshot, 13, 22);
        assertContains(assertRestores(25, key).err(), "Warning: ", "has only the keys");
        first.segment(second.snapshot(30, Origin.GAP), 31, LAST_INDEX);
        assertAsksForKey(restoreToFile(key));
        assertAsksForKey(backups("verify", key));

        inflict(Corruption.FLIPPED_BIT, early);
        assertFails(
                restoreToFile(key, "--to-index=25"), early + " is corrupt", "use --to-revision=2");
        assertFails(restoreToFile(key), early + " is corrupt", "has only the keys");
        Run verify = backups("verify", key);
        assertFails(verify, early + " is corrupt", "has only the keys");
        assertFalse(verify.err().contains("restorable"), verify::toString);

        Files.writeString(
                Path.of(keyFile(1)),
                "\n" + Files.readString(Path.of(keyFile(2))),
                StandardOpenOption.APPEND);
        assertRestores(LAST_INDEX, key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"verifying snapshots", "verifying log"})
    void generationThatExpiresDuringVerifyIsNotCorruption(String phase) throws IOException {
        // More segments than are downloaded ahead, and a snapshot that is read after the deletion.
        ManifestName first = backup.snapshot(2, Origin.FIRST);
        ManifestName second = backup.snapshot(25, Origin.CONTINUATION);
        for (int i = 3; i <= 30; i++) backup.segment(i <= 25 ? first : second, i, i);
        backup.segment(backup.snapshot(30, Origin.CONTINUATION), 31, LAST_INDEX);
        var catalog = new Catalog(store);
        Verifier.Report report =
                Verifier.verify(
                        catalog,
                        new BackupReader(store, Optional.empty()),
                        HistoryIndex.list(catalog, Optional.empty()).getFirst(),
                        (current, fraction) -> {
                            for (ManifestName expired : List.of(first, second)) {
                                Path path = root.resolve(expired.generation().path());
                                if (current.equals(phase)) {
                                    assertDoesNotThrow(() -> DurableFiles.deleteTree(path));
                                }
                            }
                        });
        assertEquals(List.of(), report.problems());
        assertContains(report.warnings().getFirst(), "expired during the verification");
        assertEquals(
                List.of(30L),
                report.ranges().stream().map(range -> range.first().index()).toList());
    }

    @Test
    void unreadableObjectIsAFailureOfTheStoreAndNotCorruption() throws IOException {
        String name = Layout.upload(backup).segments().getLast();
        try (var file = new RandomAccessFile(root.resolve(name).toFile(), "rw")) {
            file.setLength(BackupStore.MAX_OBJECT_BYTES + 1);
        }
        assertFails(restoreToFile("--to-revision=" + log.at(31).revision()), "cannot read " + name);
    }

    @Test
    void leftoversOfAKilledRestoreAreDiscarded() throws IOException {
        Layout.upload(backup);
        for (String staging : List.of("data/member.incomplete", "restored.db.incomplete")) {
            Files.writeString(
                    Files.createDirectories(outputs.resolve(staging + "/work")).resolve("STAMP"),
                    "partial");
        }
        succeed(backups("restore", "--data-dir=" + outputs.resolve("data")));
        assertEquals(List.of("member"), names(outputs.resolve("data")));
        DurableFiles.deleteTree(outputs.resolve("data"));
        assertRestores(LAST_INDEX);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --to-revision=1                    | older than the backup; the next snapshot has revision 2
                    --to-revision=1000                 | the last restorable revision is
                    --to-revision=0                    | must be at least 1
                    --to-revision=-5                   | must be at least 1
                    --to-revision=12x                  | invalid argument
                    --to-index=41                      | the backup ends at log index 40
                    --to-index=1                       | older than the backup
                    --to-time=2026-01-31T09:00:01Z     | older than the backup
                    --to-time=2026-01-31T09:00:41Z     | written at 2026-01-31T09:00:40Z
                    --to-time=2026-01-31T09:00:10      | RFC 3339 time with a time zone
                    --to-time=+999999999-01-01T00:00Z  | RFC 3339
                    --to-time=                         | RFC 3339
                    --to-index=5 --to-revision=5       | only one of
                    --to-revison=5                     | unknown flag
                    --data-dir=data                    | does not apply to --snapshot-file
                    --backup-setting=region            | SCHEME.KEY=VALUE
                    --backup-setting=s3.region=x       | selects "file"
                    -w fields                          | use simple, table or json
                    """)
    void invalidRequestWritesNothing(String flags, String message) throws IOException {
        Layout.upload(backup);
        assertFails(restoreToFile(flags.split(" ")), message);
    }

    @Test
    void mistypedUrlAndExistingFileAreRejected() throws IOException {
        for (String command : List.of("list", "verify")) {
            assertFails(backups(command), "there are no backups in " + url);
        }
        assertFails(restoreToFile(), "there are no backups");
        assertFalse(Files.exists(root));
        assertFails(run("backups", "list", root.toString()), "must start with a scheme");
        assertFails(run("backups", "list"), "accepts 1 arg(s)");
        Layout.upload(backup);
        Path file = Files.writeString(directory.resolve("existing.db"), "precious");
        assertFails(backups("restore", "--snapshot-file=" + file), "exists");
        assertEquals("precious", Files.readString(file));
    }

    @Test
    void rootExportsToAnotherUsersDirectoryButNotThroughItsLink() throws IOException {
        assumeTrue(Files.getAttribute(directory, "unix:uid").equals(0), "requires root");
        Layout.upload(backup);
        Path service = Files.createDirectory(directory.resolve("service"));
        Path precious = Files.writeString(directory.resolve("db"), "precious");
        Path link = Files.createSymbolicLink(service.resolve("a.db.incomplete"), directory);
        Files.setAttribute(service, "unix:uid", 65534);
        Files.setAttribute(link, "unix:uid", 65534, LinkOption.NOFOLLOW_LINKS);
        String flag = "--snapshot-file=" + service.resolve("a.db");

        assertFails(backups("restore", flag), "root does not follow");
        assertEquals("precious", Files.readString(precious));

        Files.delete(link);
        assertEquals(0, backups("restore", flag).exitCode());
        assertEquals(List.of("a.db"), names(service));
    }

    private TestBackup history(
            long id, long clusterId, int createdAt, Optional<BackupDecorator> decorator) {
        var history = new History(time(createdAt), clusterId, id, decorator.isPresent());
        return new TestBackup(new BackupWriter(store, decorator), history, log, 1, false);
    }

    /** Returns a writer of an encrypted history, as a member with its own key. */
    private TestBackup encryptedWith(int seed) throws IOException {
        var settings = Map.of("encryption", Map.of("key-file", keyFile(seed)));
        BackupDecorator decorator = BackupPlugins.decorator(PLUGINS, "encryption", settings);
        return history(0xa, 7, 0, Optional.of(decorator)).as(seed, log);
    }

    private static void assertAsksForKey(Run run) {
        assertFails(run, "missing key", "--storage-setting=encryption.key-file=FILE", "is intact");
        for (String misleading : List.of("Corrupt", "corrupt", "restorable", "--to-revision")) {
            assertFalse((run.out() + run.err()).contains(misleading), run::toString);
        }
    }

    /** Corrupts an object, and returns its previous content. */
    private byte[] inflict(Corruption corruption, String name) throws IOException {
        byte[] original = store.get(name).orElseThrow();
        switch (corruption) {
            case FLIPPED_BIT -> {
                byte[] bytes = original.clone();
                bytes[bytes.length / 2] ^= 1;
                store.put(name, bytes);
            }
            case TRUNCATED -> store.put(name, Arrays.copyOf(original, original.length - 1));
            case EMPTY -> store.put(name, new byte[0]);
            case MISSING -> store.delete(name);
            case FROM_ANOTHER_HISTORY -> {
                TestBackup other = history(0xf, 7, 0, Optional.empty());
                Layout.upload(other);
                store.put(
                        name,
                        store.get(name.replace(backup.history().path(), other.history().path()))
                                .orElseThrow());
                DurableFiles.deleteTree(root.resolve(other.history().path()));
            }
        }
        return original;
    }

    private String keyFile(int seed) throws IOException {
        byte[] key = new byte[32];
        new Random(seed).nextBytes(key);
        Path file = Files.write(directory.resolve("key" + seed), Base64.getEncoder().encode(key));
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"))
                .toString();
    }

    private static boolean hasPlaintext(Path tree) {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, ISO_8859_1).contains(RecordedLog.VALUE_PREFIX)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Run assertRestores(int index, String... flags) throws IOException {
        Run run = succeed(restoreToFile(flags));
        assertContains(
                run.out(), "revision %d (log index %d)".formatted(log.at(index).revision(), index));
        Path file = outputs.resolve("restored.db");
        assertArrayEquals(log.at(index).file(), Files.readAllBytes(file), run::toString);
        Files.delete(file);
        assertEquals(List.of(), names(outputs));
        return run;
    }

    private Run restoreToFile(String... flags) throws IOException {
        List<String> all = new ArrayList<>(List.of(flags));
        all.add("--snapshot-file=" + outputs.resolve("restored.db"));
        Run run = backups("restore", all.toArray(String[]::new));
        if (run.exitCode() != 0) assertEquals(List.of(), names(outputs));
        return run;
    }

    private Run backups(String command, String... flags) {
        return run(
                Stream.concat(Stream.of("backups", command, url), Stream.of(flags))
                        .toArray(String[]::new));
    }

    private static Run run(String... args) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var terminal = new Terminal(InputStream.nullInputStream(), out, err);
        int exitCode = new Etcdutl(terminal, Map.of(), Installation.NONE).run(List.of(args));
        return new Run(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }

    private static Run succeed(Run run) {
        assertEquals(0, run.exitCode(), run::toString);
        return run;
    }

    private static void assertFails(Run run, String... messageParts) {
        assertNotEquals(0, run.exitCode(), run::toString);
        assertContains(run.err().substring(run.err().indexOf("Error: ")), messageParts);
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> "no \"" + part + "\" in " + text);
        }
    }

    private static List<String> names(Path parent) throws IOException {
        try (Stream<Path> files = Files.list(parent)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
