package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.SnapshotInstallContract;

class InstallTest extends SnapshotInstallContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
