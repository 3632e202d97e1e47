package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A {@link RaftLog} decorator that forwards every call to a delegate. Subclasses override
 * individual methods, for example to add metrics, delays or faults. Methods that are added to
 * {@link RaftLog} in later versions are forwarded too, so a subclass must not transform data; see
 * {@link RaftLogDecorator}.
 */
@Stable(since = "1.0")
public abstract class ForwardingRaftLog implements RaftLog {
    private final RaftLog delegate;

    /** Creates a log that forwards to {@code delegate}. Closing this log closes the delegate. */
    protected ForwardingRaftLog(RaftLog delegate) {
        this.delegate = delegate;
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
    public CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState) {
        return delegate.append(entries, hardState);
    }

    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        return delegate.read(from, toExclusive, maxBytes);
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
