package io.quorate.backend.file.wal;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.RaftLogContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class FileRaftLogTest extends RaftLogContract {
    @Override
    protected StorageProvider provider() {
        return new FileStorageProvider();
    }

    @Override
    protected Map<String, String> smallFileSettings() {
        return Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB");
    }
}
