package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.spi.storage.StateStore;

import java.util.List;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reads deferred ranges from a pinned revision. It holds neither an index root nor a view of the
 * store between reads, so an idle reader retains no memory. Thread-safe.
 *
 * <p>Reads throw {@link EtcdException}: COMPACTED if the pin has been revoked, and CANCELED if the
 * request has been canceled.
 */
public final class PinnedReader implements AutoCloseable {
    private final RevisionPins.Pin pin;
    private final StateStore store;
    private final Supplier<IndexSnapshot> snapshot;
    private final BooleanSupplier isCancelled;

    /** Creates a reader that owns the pin. */
    public PinnedReader(
            RevisionPins.Pin pin,
            StateStore store,
            Supplier<IndexSnapshot> snapshot,
            BooleanSupplier isCancelled) {
        this.pin = pin;
        this.store = store;
        this.snapshot = snapshot;
        this.isCancelled = isCancelled;
    }

    /** Throws if reading can no longer succeed. Otherwise marks the pin as being in use. */
    public void check() {
        if (isCancelled.getAsBoolean()) throw EtcdError.CANCELED.exception();
        if (!pin.isValid()) throw EtcdError.COMPACTED.exception();
    }

    /** Returns a result with its deferred key-values loaded. The memory is not limited. */
    public Result load(Result result) {
        if (result.deferredRevision() == DeferredRange.NONE) return result;
        return switch (result) {
            case Result.Put(long revision, var unset, var deferred) when deferred != null -> {
                List<KeyValue> kvs = open(deferred).toList();
                yield new Result.Put(revision, kvs.isEmpty() ? null : kvs.getFirst());
            }
            case Result.DeleteRange(long revision, long count, var unset, var deferred)
                    when deferred != null ->
                    new Result.DeleteRange(revision, count, open(deferred).toList());
            case Result.Txn(long revision, boolean succeeded, var results) ->
                    new Result.Txn(
                            revision,
                            succeeded,
                            results.stream().map(op -> (Result.OpResult) load(op)).toList());
            case Result.RangeOpResult(var range) -> new Result.RangeOpResult(load(range));
            default -> result;
        };
    }

    /** Like {@link #load(Result)}, for a range. */
    public RangeResult load(RangeResult result) {
        if (result.deferred() == null) return result;
        RangeScan scan = RangeScan.of(this, result.deferred());
        List<KeyValue> kvs = new RangeCursor(scan).toList();
        return new RangeResult(result.revision(), kvs, scan.more(), result.count());
    }

    private RangeCursor open(DeferredRange range) {
        return new RangeCursor(RangeScan.of(this, range));
    }

    /** Runs a short read on the current index. Its outcome is valid only if this returns. */
    <T> T read(BiFunction<KeyIndex.Node, RecordReader, T> function) {
        // The pin protects the records, regardless of the compact revision.
        try (RecordReader records = new RecordReader(store, () -> -1, () -> false)) {
            T result = function.apply(snapshot.get().root(), records);
            check();
            return result;
        } catch (RuntimeException e) {
            check(); // without the pin, a missing key or record is not a sign of corruption
            throw e;
        }
    }

    /** Releases the pin. Idempotent. */
    @Override
    public void close() {
        pin.close();
    }
}
