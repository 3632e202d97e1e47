package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.FullDiskContract;

class FullDiskTest extends FullDiskContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
