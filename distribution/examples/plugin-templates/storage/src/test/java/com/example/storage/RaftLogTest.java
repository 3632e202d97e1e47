package com.example.storage;

import io.quorate.spi.plugin.tck.PackagedPlugin;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.RaftLogContract;

import java.nio.file.Path;

class RaftLogTest extends RaftLogContract {
    @Override
    protected StorageProvider provider() {
        return PackagedPlugin.load(Path.of("target/plugin"), StorageProvider.class);
    }
}
