package io.quorate.backend.file;

import io.quorate.backend.file.lsm.FileStateStore;
import io.quorate.backend.file.lsm.LsmSettings;
import io.quorate.backend.file.wal.FileRaftLog;
import io.quorate.backend.file.wal.WalSettings;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;

import java.util.Set;

/**
 * The default storage backend: a segmented write-ahead log for Raft and an LSM tree for the state
 * store, both with checksums.
 */
public final class FileStorageProvider implements StorageProvider {
    public static final String NAME = "file";

    private static final int MAX_KEY_BYTES = 1 << 20;
    private static final int MAX_VALUE_BYTES = 512 << 20;
    private static final long MAX_BATCH_BYTES = 1L << 30;

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "segmented WAL and LSM tree, with checksums";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public Set<Part> parts() {
        return Set.of(Part.LOG, Part.STATE);
    }

    @Override
    public Capabilities capabilities() {
        return new Capabilities(MAX_KEY_BYTES, MAX_VALUE_BYTES, MAX_BATCH_BYTES, true, false);
    }

    @Override
    public void checkSettings(Part part, Settings settings) {
        // The defaults are those for ample memory.
        switch (part) {
            case LOG -> WalSettings.of(settings, Long.MAX_VALUE);
            case STATE -> LsmSettings.of(settings, Long.MAX_VALUE);
        }
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        return FileRaftLog.open(env);
    }

    @Override
    public StateStore openState(StorageEnv env) {
        return FileStateStore.open(env);
    }
}
