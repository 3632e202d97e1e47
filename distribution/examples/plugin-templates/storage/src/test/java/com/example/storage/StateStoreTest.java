package com.example.storage;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.StateStoreContract;

class StateStoreTest extends StateStoreContract {
    @Override
    protected StorageProvider provider() {
        return new HeapStorage();
    }
}
