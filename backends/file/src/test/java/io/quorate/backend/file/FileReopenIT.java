package io.quorate.backend.file;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.ReopenContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class FileReopenIT extends ReopenContract {
    @Override
    protected StorageProvider provider() {
        return new FileStorageProvider();
    }

    @Override
    protected Map<String, String> smallLogSettings() {
        return Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB");
    }

    @Override
    protected Map<String, String> smallStateSettings() {
        return Map.of(
                "memtable-bytes",
                "8KiB",
                "block-bytes",
                "512",
                "cache-bytes",
                "64KiB",
                "tables-max",
                "3");
    }
}
