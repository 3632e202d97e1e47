package io.quorate.backend.memory;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.StateStoreContract;

import org.junit.jupiter.api.Tag;

@Tag("scaled")
class MemoryStateStoreTest extends StateStoreContract {
    @Override
    protected StorageProvider provider() {
        return new MemoryStorageProvider();
    }
}
