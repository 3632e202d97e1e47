package io.quorate.backend.xodus;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.toolkit.BufferedRaftLog;
import io.quorate.spi.toolkit.BufferedStateStore;

import java.util.Set;

/**
 * A Raft log and a state store on JetBrains Xodus. The module's README describes the settings and
 * when to choose this backend.
 */
public final class XodusStorageProvider implements StorageProvider {
    static final String NAME = "xodus";

    /** A batch is one Xodus transaction, which is buffered on the heap. */
    private static final long MAX_BATCH_BYTES = 256L << 20;

    private static final int MAX_KEY_BYTES = 32 << 10;
    private static final int MAX_VALUE_BYTES = 128 << 20;

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "log and state in JetBrains Xodus, with added checksums";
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
        XodusSettings.parse(part, settings, Long.MAX_VALUE);
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        XodusSettings settings = XodusSettings.forLog(env);
        return BufferedRaftLog.openWithoutWatermark(
                env, host -> new XodusLogStore(env, settings, host));
    }

    @Override
    public StateStore openState(StorageEnv env) {
        return new BufferedStateStore(XodusStateStore.open(env), XodusSettings.bufferBytes(env));
    }
}
