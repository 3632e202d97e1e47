package io.quorate.backend.xodus;

import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;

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

    private final boolean concurrentSyncs;

    /** Creates the provider. Called by {@link java.util.ServiceLoader}. */
    public XodusStorageProvider() {
        this(true);
    }

    /**
     * Creates a provider for tests.
     *
     * @param concurrentSyncs false to run both fsyncs of a log append on the writer thread, which
     *     makes the order of disk operations reproducible. Both writes still precede both fsyncs,
     *     so a power loss can leave the same states
     */
    XodusStorageProvider(boolean concurrentSyncs) {
        this.concurrentSyncs = concurrentSyncs;
    }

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
    public RaftLog openLog(StorageEnv env) {
        return XodusRaftLog.open(env, concurrentSyncs);
    }

    @Override
    public StateStore openState(StorageEnv env) {
        return XodusStateStore.open(env);
    }
}
