package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import org.jspecify.annotations.Nullable;

/**
 * The base class of the log that a {@link StorageDecorator} returns. It forwards the methods that
 * carry no entries, and leaves {@link #append} and {@link #read} to the subclass.
 *
 * <p>Unlike {@code ForwardingRaftLog}, it never forwards a method that carries data, including one
 * that a later version adds to {@link RaftLog}. Such a method keeps its default implementation,
 * which calls the decorated methods, so data cannot bypass a decorator that was built for an
 * earlier version.
 */
@Stable(since = "1.0")
public abstract class RaftLogDecorator implements RaftLog {
    private final RaftLog delegate;

    /** Creates a log that forwards to {@code delegate}. Closing this log closes the delegate. */
    protected RaftLogDecorator(RaftLog delegate) {
        this.delegate = delegate;
    }

    /** Returns the backend's log. */
    protected final RaftLog delegate() {
        return delegate;
    }

    @Override
    public @Nullable LogIdentity identity() {
        return delegate.identity();
    }

    @Override
    public void initialize(LogIdentity identity) {
        delegate.initialize(identity);
    }

    @Override
    public long baseIndex() {
        return delegate.baseIndex();
    }

    @Override
    public long baseTerm() {
        return delegate.baseTerm();
    }

    @Override
    public long lastIndex() {
        return delegate.lastIndex();
    }

    @Override
    public long durableIndex() {
        return delegate.durableIndex();
    }

    @Override
    public HardState hardState() {
        return delegate.hardState();
    }

    @Override
    public long term(long index) {
        return delegate.term(index);
    }

    @Override
    public void compact(long index) {
        delegate.compact(index);
    }

    @Override
    public void reset(long index, long term) {
        delegate.reset(index, term);
    }

    @Override
    public long sizeOnDisk() {
        return delegate.sizeOnDisk();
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
