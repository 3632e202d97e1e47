package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

/**
 * The base class of the state store that a {@link StorageDecorator} returns. It forwards the
 * methods that carry no records, and leaves {@link #commit}, {@link #view} and {@link
 * #beginInstall} to the subclass.
 *
 * <p>Unlike {@code ForwardingStateStore}, it never forwards a method that carries data, including
 * one that a later version adds to {@link StateStore}. Such a method keeps its default
 * implementation, which calls the decorated methods, so data cannot bypass a decorator that was
 * built for an earlier version.
 */
@Stable(since = "1.0")
public abstract class StateStoreDecorator implements StateStore {
    private final StateStore delegate;

    /**
     * Creates a store that forwards to {@code delegate}. Closing this store closes the delegate.
     */
    protected StateStoreDecorator(StateStore delegate) {
        this.delegate = delegate;
    }

    /** Returns the backend's state store. */
    protected final StateStore delegate() {
        return delegate;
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
