package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.InterruptContract;

class XodusInterruptIT extends InterruptContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }
}
