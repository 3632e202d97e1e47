package io.quorate.etcd.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.backup.capture.BackupPolicy;
import io.quorate.engine.server.config.BackupConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

class BackupFlagsTest {
    private final ParsedFlags values = new ParsedFlags();

    @Test
    void urlEnablesTheBackupWithHourlySnapshotsForAWeek() {
        assertEquals(Optional.empty(), BackupFlags.of(values));
        values.set(ServerFlags.get("backup-url"), "file:///backups");
        var policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(7));
        assertEquals(
                Optional.of(new BackupConfig("file:///backups", Map.of(), policy, 512 << 20)),
                BackupFlags.of(values));
    }

    @ParameterizedTest
    @CsvSource({
        "file:///backups, backup-snapshot-interval, 0s",
        "file:///backups, backup-retention, 0s",
        "file:///backups, backup-retention, 168ns",
        "file:///backups, backup-max-log-size, 64MiB",
        "'', backup-snapshot-interval, 1h",
        "'', backup-retention, 168h",
        "'', backup-max-log-size, 1GiB",
        "'', backup-setting, s3.region=eu-west-1"
    })
    void invalidValueIsRejectedWithTheNameOfItsFlag(String url, String flag, String value) {
        values.set(ServerFlags.get("backup-url"), url);
        values.set(ServerFlags.get(flag), value);
        var error = assertThrows(ConfigException.class, () -> BackupFlags.of(values));
        assertTrue(error.getMessage().startsWith("--" + flag), error::getMessage);
    }
}
