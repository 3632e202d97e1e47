package io.quorate.backend.encryption;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.StorageDecorator;
import io.quorate.spi.storage.StorageDecoratorProvider;

import java.nio.file.Path;

/** The {@code encryption} storage decorator. Its only setting is {@code key-file}. */
public final class EncryptionProvider implements StorageDecoratorProvider {
    @Override
    public String name() {
        return "encryption";
    }

    @Override
    public String description() {
        return "encrypts the Raft log and the state store with AES-256-GCM";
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
        create(settings);
    }

    @Override
    public StorageDecorator create(Settings settings) {
        String keyFile = settings.getString("key-file", "");
        settings.rejectUnknown();
        if (keyFile.isEmpty()) {
            throw new IllegalArgumentException(
                    "encryption needs a key; add --storage-setting=encryption.key-file=PATH");
        }
        return new EncryptionDecorator(KeyFile.read(Path.of(keyFile)));
    }
}
