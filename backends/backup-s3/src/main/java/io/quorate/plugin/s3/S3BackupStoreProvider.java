package io.quorate.plugin.s3;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.plugin.Settings;

import java.net.URI;
import java.time.Duration;

/** The backup store for {@code s3://BUCKET/PREFIX}. */
public final class S3BackupStoreProvider implements BackupStoreProvider {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    @Override
    public String name() {
        return "s3";
    }

    @Override
    public String description() {
        return "keeps backups in Amazon S3 or a compatible service";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        var _ = new S3ClientFactory(settings, DEFAULT_TIMEOUT);
    }

    @Override
    public BackupStore open(URI url, Settings settings) {
        var location = new S3Location("backup", url, settings, DEFAULT_TIMEOUT);
        return new S3BackupStore(location, BackupStore.MAX_LISTED_CHILDREN);
    }
}
