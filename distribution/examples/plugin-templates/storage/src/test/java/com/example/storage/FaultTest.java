package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.FaultContract;

class FaultTest extends FaultContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
