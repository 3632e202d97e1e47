package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.SnapshotInstallContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("ci")
class XodusSnapshotInstallerIT extends SnapshotInstallContract {
    @Override
    protected StorageProvider provider() {
        return new XodusStorageProvider();
    }

    @Override
    protected Map<String, String> smallHeapSettings() {
        return Map.of("cache-bytes", "8MiB");
    }
}
