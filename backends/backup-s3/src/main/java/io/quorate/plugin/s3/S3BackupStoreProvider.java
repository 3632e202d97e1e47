package io.quorate.plugin.s3;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.plugin.Settings;

import java.net.URI;

/** The backup store for {@code s3://BUCKET/PREFIX}. */
public final class S3BackupStoreProvider implements BackupStoreProvider {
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
    public BackupStore open(URI url, Settings settings) {
        // URI.getHost() rejects names with underscores, which some services allow.
        String bucket = url.getRawAuthority();
        if (bucket == null || !bucket.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
            throw new IllegalArgumentException(
                    "the backup URL %s does not start with a bucket name; write s3://BUCKET/PREFIX, and name the server with --backup-setting=s3.endpoint=URL"
                            .formatted(url));
        }
        var prefix = new StringBuilder();
        for (String segment : url.getPath().split("/", -1)) {
            if (segment.equals(".") || segment.equals("..")) {
                throw new IllegalArgumentException(
                        "the backup URL " + url + " has a . or .. segment; remove it");
            }
            if (!segment.isEmpty()) prefix.append(segment).append('/');
        }
        return new S3BackupStore(
                bucket,
                prefix.toString(),
                new S3ClientFactory(settings),
                BackupStore.MAX_LISTED_CHILDREN);
    }
}
