package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.ResourceContract;

class XodusResourceIT extends ResourceContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }
}
