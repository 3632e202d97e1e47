package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.BlackBoxContract;

class BlackBoxTest extends BlackBoxContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
