package io.quorate.engine.server;

import static io.quorate.engine.settings.BackupSettings.BACKUP_SETTING;
import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;
import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Segment;
import io.quorate.engine.node.apply.Checkpointer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.BackupPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.backup.BackupStore;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the uploader in a real member. Its decisions are tested by simulation in its module. */
@Tag("ci")
class ContinuousBackupIT extends ClusterTestBase {
    /** Compacts the log after every 20 entries, and keeps none for followers. */
    @Test
    void logIsRetainedThroughAnOutageAndARestartAndTheTailIsUploadedOnStop() throws Exception {
        reservePeerUrl("a");
        Path store = Files.createDirectory(directory.resolve("store"));
        Path backups = Files.createSymbolicLink(directory.resolve("backups"), store);
        LiveMember server = startWithBackup(backups);
        put(server, "key", "first");
        awaitBackup(server);

        // A file in place of the link makes every request fail. The replacement is atomic, or the
        // member could find an empty store and start a new history.
        Path file = Files.createFile(directory.resolve("file"));
        Files.move(file, backups, StandardCopyOption.ATOMIC_MOVE);
        for (int i = 0; i < 3 * Checkpointer.MAX_SNAPSHOT_COUNT_FACTOR; i++) {
            put(server, "key", "v" + i);
        }
        LiveMember failing = server;
        Wait.until(() ->
                failing.metric("quorate_backup_failures_total") > 0
                        && failing.metric("quorate_backup_lag_seconds") > 0);
        server.close();
        Files.delete(backups);
        Files.createSymbolicLink(backups, store);

        server = startWithBackup(backups);
        awaitBackup(server);
        put(server, "key", "last");
        long lastIndex = server.node().cluster().appliedIndex();
        // The default limit of the final upload is too short for a busy machine.
        System.setProperty("quorate.backup.flush.seconds", "60");
        try {
            server.close();
        } finally {
            System.clearProperty("quorate.backup.flush.seconds");
        }
        assertEquals(lastIndex, followLog(backups).index());
    }

    @Test
    void memberWithoutItsVolumeDoesNotStartBesideItsBackup() throws Exception {
        reservePeerUrl("a");
        Path backups = Files.createDirectory(directory.resolve("store"));
        try (LiveMember server = startWithBackup(backups)) {
            put(server, "key", "value");
            awaitBackup(server);
        }
        Path volume = directory.resolve("a");
        Path unmounted = Files.move(volume, directory.resolve("unmounted"));
        Path unreachable = Files.createFile(directory.resolve("file"));
        Map.of(backups, "holds a history", unreachable, "cannot be checked")
                .forEach((store, cause) -> {
                    var refusal = assertThrows(ConfigException.class, () -> startWithBackup(store));
                    assertTrue(refusal.getMessage().contains(cause), refusal::getMessage);
                });

        DurableFiles.deleteTree(volume);
        Files.move(unmounted, volume);
        try (LiveMember server = startWithBackup(backups)) {
            assertEquals("value", server.get("key"));
        }
    }

    @Test
    void initialMemberMayStartAfterTheOthersHaveBegunTheBackup() throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        Path backups = Files.createDirectory(directory.resolve("store"));
        try (LiveMember a = start(withBackup(config("a", "a", false), backups));
                LiveMember b = start(withBackup(config("b", "b", false), backups))) {
            put(a.awaitReady(), "key", "value");
            awaitBackup(b.awaitReady());
            try (LiveMember c = start(withBackup(config("c", "c", false), backups))) {
                assertEquals("value", c.awaitReady().get("key"));
            }
        }
    }

    /** Only the history that a member writes to is subject to its retention period. */
    @Test
    void forcedCopyDoesNotContinueTheHistoryOfItsOriginal() throws Exception {
        reservePeerUrl("a");
        Path backups = Files.createDirectory(directory.resolve("store"));
        ServerConfig backedUp = withBackup(config("a", "a", false), backups);
        try (LiveMember original = start(backedUp).awaitReady()) {
            put(original, "key", "original");
            awaitBackup(original);
        }
        // The copy reaches the backup store only after its forced start.
        start(config("a", "a", false).with(FORCE_NEW_CLUSTER, true)).awaitReady().close();
        LiveMember copy = start(backedUp).awaitReady();
        put(copy, "key", "copy");
        awaitBackup(copy);

        try (BackupStore store = openStore(backups)) {
            assertEquals(2, new Catalog(store).histories().size());
        }
    }

    private static BackupStore openStore(Path backups) {
        return BackupPlugins.openStore(
                PluginRegistry.load(Optional.empty()), "file://" + backups, Map.of());
    }

    private LiveMember startWithBackup(Path backups) throws Exception {
        ServerConfig config =
                config("a", "a", false).with(SNAPSHOT_COUNT, 1).with(SNAPSHOT_CATCHUP_ENTRIES, 0);
        return start(withBackup(config, backups)).awaitReady();
    }

    private static ServerConfig withBackup(ServerConfig config, Path backups) {
        return config.with(BACKUP_URL, "file://" + backups)
                .with(BACKUP_SETTING, "file.min-free-bytes=0");
    }

    private static void awaitBackup(LiveMember server) throws Exception {
        Wait.until(() ->
                server.metric("quorate_backup_last_revision") == server.node().state().revision()
                        && server.metric("quorate_backup_lag_seconds") == 0);
    }

    /** Asserts that there is one snapshot with an unbroken log, and returns its end. */
    private static LogPoint followLog(Path backups) throws IOException {
        try (BackupStore store = openStore(backups)) {
            var catalog = new Catalog(store);
            var reader = new BackupReader(store, Optional.empty());
            assertEquals(1, catalog.histories().size());
            List<Generation> generations = catalog.generations(catalog.histories().getFirst());
            assertEquals(1, generations.size());
            ManifestName manifest =
                    catalog.contents(generations.getFirst()).manifest().orElseThrow();
            LogPoint point = reader.readManifest(manifest).point();
            for (Catalog.ListedSegment listed : catalog.segments(generations.getFirst())) {
                Segment segment = reader.readSegment(listed.name());
                assertTrue(segment.continues(point));
                point = segment.end();
            }
            return point;
        }
    }
}
