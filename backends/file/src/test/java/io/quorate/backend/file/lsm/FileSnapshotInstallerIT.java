package io.quorate.backend.file.lsm;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.SnapshotInstallContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class FileSnapshotInstallerIT extends SnapshotInstallContract {
    @Override
    protected StorageProvider provider() {
        return new FileStorageProvider();
    }

    @Override
    protected Map<String, String> smallHeapSettings() {
        return Map.of("memtable-bytes", "4MiB", "cache-bytes", "4MiB");
    }
}
