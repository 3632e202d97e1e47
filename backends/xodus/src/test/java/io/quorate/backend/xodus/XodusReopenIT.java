package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.ReopenContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("ci")
class XodusReopenIT extends ReopenContract {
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
