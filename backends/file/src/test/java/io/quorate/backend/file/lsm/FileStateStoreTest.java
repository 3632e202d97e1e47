package io.quorate.backend.file.lsm;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.StateStoreContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class FileStateStoreTest extends StateStoreContract {
    @Override
    protected StorageProvider provider() {
        return new FileStorageProvider();
    }

    @Override
    protected Map<String, String> smallFileSettings() {
        return Map.of(
                "memtable-bytes",
                "16KiB",
                "block-bytes",
                "512",
                "cache-bytes",
                "64KiB",
                "tables-max",
                "3");
    }
}
