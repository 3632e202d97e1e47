package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.ResourceContract;

import org.junit.jupiter.api.Tag;

@Tag("ci")
class XodusResourceIT extends ResourceContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }
}
