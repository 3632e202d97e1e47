package io.quorate.backend.file;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.FaultContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

@Tag("scaled")
class FileFaultIT extends FaultContract {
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
                "4KiB",
                "block-bytes",
                "256",
                "cache-bytes",
                "8KiB",
                "tables-max",
                "3");
    }
}
