package io.quorate.plugin.s3;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.net.URI;
import java.time.Duration;

/** The witness store for {@code s3://BUCKET/PREFIX}. */
public final class S3WitnessStoreProvider implements WitnessStoreProvider {
    /** A failover waits for the store, so a silent connection is replaced after one second. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(3);

    @Override
    public String name() {
        return "s3";
    }

    @Override
    public String description() {
        return "keeps the witness in Amazon S3 or a compatible service";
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
    public WitnessStore open(URI url, Settings settings) {
        return new S3WitnessStore(new S3Location("witness", url, settings, DEFAULT_TIMEOUT));
    }
}
