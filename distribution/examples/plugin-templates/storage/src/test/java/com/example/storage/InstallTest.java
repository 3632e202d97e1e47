package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.InstallContract;

class InstallTest extends InstallContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
