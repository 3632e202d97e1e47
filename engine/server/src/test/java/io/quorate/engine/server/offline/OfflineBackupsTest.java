package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** Tests what needs an installation without optional plugins. The rest is tested in etcdutl. */
class OfflineBackupsTest {
    @Test
    void keyFileWithoutItsPluginIsReportedAsAMissingPlugin(@TempDir Path store) throws IOException {
        var generation =
                new Generation(
                        new History(Instant.EPOCH, 1, 1, true),
                        new BackupPosition(1, 1, Instant.EPOCH, 0, new WriterId(1, 1)),
                        Generation.Origin.FIRST);
        Files.createDirectories(store.resolve(generation.path()));
        Files.createFile(store.resolve(generation.startPath()));
        var storage =
                new ServerConfig.Storage(
                        "file",
                        "file",
                        Map.of("encryption", Map.of("key-file", "keys")),
                        Optional.empty());
        var source =
                new OfflineBackups.Source(
                        store.toUri().toString(), Map.of(), Optional.empty(), storage);
        try (var backups = new OfflineBackups(source)) {
            Exception e =
                    assertThrows(
                            ConfigException.class, () -> backups.verify((phase, fraction) -> {}));
            assertTrue(e.getMessage().contains("\"encryption\" is not installed"), e::toString);
        }
    }
}
