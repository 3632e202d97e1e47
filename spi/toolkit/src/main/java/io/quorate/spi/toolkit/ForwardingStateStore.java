package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.WriteBatch;

import java.util.concurrent.CompletableFuture;

/**
 * A {@link StateStore} decorator that forwards every call to a delegate. Subclasses override
 * individual methods, for example to add metrics, delays or faults. Methods that are added to
 * {@link StateStore} in later versions are forwarded too, so a subclass must not transform data;
 * see {@link StateStoreDecorator}.
 */
@Stable(since = "1.0")
public abstract class ForwardingStateStore implements StateStore {
    private final StateStore delegate;

    /**
     * Creates a store that forwards to {@code delegate}. Closing this store closes the delegate.
     */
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
    public long memoryBytes() {
        return delegate.memoryBytes();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
