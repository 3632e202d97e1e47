package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.util.concurrent.CompletableFuture;

/**
 * A store that passes every call on to another one. Its subclasses change what they are for: they
 * count, delay or fail. It forwards the methods that {@link StateStore} gains later too.
 */
@Stable(since = "1.0")
public abstract class ForwardingStateStore implements StateStore {
    private final StateStore delegate;

    /** Forwards to {@code delegate}, which closes with this one. */
    protected ForwardingStateStore(StateStore delegate) {
        this.delegate = delegate;
    }

    @Override
    public LogPosition applied() {
        return delegate.applied();
    }

    @Override
    public LogPosition durableApplied() {
        return delegate.durableApplied();
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        return delegate.commit(batch, position, durability);
    }

    @Override
    public ReadView view() {
        return delegate.view();
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        return delegate.beginInstall(position);
    }

    @Override
    public long sizeOnDisk() {
        return delegate.sizeOnDisk();
    }

    @Override
    public long sizeInUse() {
        return delegate.sizeInUse();
    }

    @Override
    public void defragment() {
        delegate.defragment();
    }

    @Override
    public void verify() {
        delegate.verify();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
