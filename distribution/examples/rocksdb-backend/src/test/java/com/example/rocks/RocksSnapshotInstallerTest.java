package com.example.rocks;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.SnapshotInstallContract;

class RocksSnapshotInstallerTest extends SnapshotInstallContract {
    @Override
    protected StorageProvider provider() {
        return new RocksStorageProvider();
    }
}
