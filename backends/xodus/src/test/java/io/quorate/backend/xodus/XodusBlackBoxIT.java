package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.BlackBoxContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("ci")
class XodusBlackBoxIT extends BlackBoxContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }

    @Override
    protected Map<String, String> smallFileSettings(Part part) {
        return SmallFiles.SETTINGS;
    }
}
