package io.quorate.backend.encryption;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.StorageDecoratorProvider;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.StorageDecoratorContract;

import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

class EncryptionContractTest extends StorageDecoratorContract {
    @TempDir Path keys;

    @Override
    protected StorageDecoratorProvider provider() {
        return new EncryptionProvider();
    }

    @Override
    protected StorageProvider backend() {
        return new FileStorageProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return TestKeys.settings(keys, "a");
    }

    @Override
    protected Optional<Map<String, String>> mismatchedSettings() {
        return Optional.of(TestKeys.settings(keys, "b"));
    }

    @Override
    protected boolean hidesUserData() {
        return true;
    }
}
