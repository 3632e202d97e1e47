package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.StateStoreContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class XodusStateStoreTest extends StateStoreContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }

    @Override
    protected Map<String, String> smallFileSettings() {
        return SmallFiles.SETTINGS;
    }
}
