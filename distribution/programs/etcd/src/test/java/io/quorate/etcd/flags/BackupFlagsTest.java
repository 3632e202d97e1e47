package io.quorate.etcd.flags;

import static io.quorate.engine.settings.BackupSettings.BACKUP_MAX_LOG_SIZE;
import static io.quorate.engine.settings.BackupSettings.BACKUP_RETENTION;
import static io.quorate.engine.settings.BackupSettings.BACKUP_SNAPSHOT_INTERVAL;
import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.SettingCatalog;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;

class BackupFlagsTest {

    @Test
    void urlEnablesTheBackupWithHourlySnapshotsForAWeek() {
        Configuration values = Configuration.DEFAULT.with(BACKUP_URL, "file:///backups");
        values.validateAll();
        assertEquals(Duration.ofHours(1), values.get(BACKUP_SNAPSHOT_INTERVAL));
        assertEquals(Duration.ofDays(7), values.get(BACKUP_RETENTION));
        assertEquals(512 << 20, values.get(BACKUP_MAX_LOG_SIZE));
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
        Configuration values =
                Configuration.DEFAULT.with(BACKUP_URL, url).with(SettingCatalog.get(flag), value);
        var error = assertThrows(ConfigException.class, values::validateAll);
        assertTrue(error.getMessage().startsWith("--" + flag), error::getMessage);
    }
}
