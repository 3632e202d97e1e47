package com.example.rocks;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.RaftLogContract;

class RocksRaftLogTest extends RaftLogContract {
    @Override
    protected StorageProvider provider() {
        return new RocksStorageProvider();
    }
}
