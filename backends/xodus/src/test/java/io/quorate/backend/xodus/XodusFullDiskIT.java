package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.FullDiskContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("ci")
class XodusFullDiskIT extends FullDiskContract {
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
