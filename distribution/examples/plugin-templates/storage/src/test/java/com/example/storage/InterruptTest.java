package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.InterruptContract;

class InterruptTest extends InterruptContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
