package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.FaultContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class XodusFaultIT extends FaultContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }

    @Override
    protected Map<String, String> smallLogSettings() {
        return SmallFiles.SETTINGS;
    }

    @Override
    protected Map<String, String> smallStateSettings() {
        return SmallFiles.SETTINGS;
    }
}
