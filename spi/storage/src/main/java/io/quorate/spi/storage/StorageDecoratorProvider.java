package io.quorate.spi.storage;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

/**
 * The entry point of a storage decorator, discovered with {@link java.util.ServiceLoader}. A
 * decorator wraps the {@link RaftLog} and the {@link StateStore} of any backend, for example to
 * encrypt their data. It is part of the storage SPI and has the same version.
 *
 * <p>The data directory records the decorator, so the server and the offline tools never open the
 * data without it; see {@link DecoratedStorageProvider}. The name {@code none} is reserved.
 */
@Stable(since = "1.0")
public interface StorageDecoratorProvider extends Plugin {
    /** The major version of this SPI; see {@link StorageProvider#SPI_MAJOR}. */
    int SPI_MAJOR = StorageProvider.SPI_MAJOR;

    /** The minor version of this SPI; see {@link StorageProvider#SPI_MINOR}. */
    int SPI_MINOR = StorageProvider.SPI_MINOR;

    /** Returns the SPI major version of this provider. Implement it as {@code return SPI_MAJOR;} */
    int spiMajor();

    /** Returns the SPI minor version of this provider. Implement it as {@code return SPI_MINOR;} */
    default int spiMinor() {
        return 0;
    }

    /**
     * Creates a decorator. Reads the settings, calls {@link Settings#rejectUnknown()}, and loads
     * what they refer to, such as a key file. Must write nothing. May be called several times.
     *
     * @throws IllegalArgumentException if a setting is missing or invalid; the message is shown to
     *     the operator and must not contain secrets
     */
    StorageDecorator create(Settings settings);
}
