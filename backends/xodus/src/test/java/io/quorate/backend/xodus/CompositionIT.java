package io.quorate.backend.xodus;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.CompositionContract;

import org.junit.jupiter.api.Tag;

import java.util.List;
import java.util.Map;

/** Runs the composition contract on all combinations of the bundled backends. */
@Tag("ci")
class CompositionIT extends CompositionContract {
    @Override
    protected List<StorageProvider> providers() {
        return List.of(
                new FileStorageProvider(), new XodusStorageProvider(), new MemoryStorageProvider());
    }

    @Override
    protected Map<String, String> smallFileSettings(StorageProvider provider, Part part) {
        return switch (provider.name()) {
            case "file" ->
                    part == Part.LOG
                            ? Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB")
                            : Map.of("memtable-bytes", "4KiB", "block-bytes", "256");
            case "xodus" -> SmallFiles.SETTINGS;
            default -> Map.of();
        };
    }
}
