package io.quorate.engine.node.proposal;

import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2NodeVisitor;
import io.quorate.engine.v2store.V2Result;

import java.util.List;

/**
 * Estimates whether a deletion can be applied while the state store has no space. Its tombstones
 * must then stay in memory. If they did not fit, the apply loop would wait for space, and so would
 * all later commands and linearizable reads.
 */
final class DeletionLimit implements V2NodeVisitor {
    /** The heap size of an uncommitted tombstone without its key. */
    private static final int TOMBSTONE_OVERHEAD_BYTES = 288;

    /** Half of the size at which a command commits its changes even if the buffer has room. */
    private static final long MAX_BYTES = 2 << 20;

    private final StateReader state;
    private long remainingBytes;

    private DeletionLimit(StateReader state, long maxBytes) {
        this.state = state;
        this.remainingBytes = maxBytes;
    }

    /**
     * Returns whether the keys that a command deletes fit in half of a buffer. The other half is
     * left for alarms and concurrent commands. Thread-safe.
     */
    static boolean admits(Command command, StateReader state, long bufferBytes) {
        var limit = new DeletionLimit(state, Math.clamp(bufferBytes / 2, 0, MAX_BYTES));
        limit.charge(command);
        return limit.remainingBytes >= 0;
    }

    private void charge(Command command) {
        switch (command) {
            case Command.DeleteRange delete -> {
                RangeQuery query = RangeQuery.range(delete.key(), delete.rangeEnd()).withKeysOnly();
                RangeResult range =
                        state.kv().range(query, Math.max(1, remainingBytes), () -> false);
                if (range.deferred() != null) remainingBytes = -1;
                for (KeyValue kv : range.kvs()) charge(kv.key().length);
            }
            case Command.Txn txn -> {
                charge(txn.success());
                charge(txn.failure());
            }
            case Command.LeaseRevoke(var revoke) -> {
                for (byte[] key : state.leases().keys(revoke.getID())) {
                    if (!charge(key.length)) return;
                }
            }
            case Command.V2Write(V2Command.Delete delete) -> {
                if (state.v2Store().peek(delete.path()) instanceof V2Result.Found found
                        && found.node() instanceof V2Node.Directory directory) {
                    traverse(found.path(), directory);
                }
            }
            default -> {}
        }
    }

    private void charge(List<Command.Op> ops) {
        for (Command.Op op : ops) {
            if (op instanceof Command write) charge(write);
        }
    }

    private boolean charge(int keyBytes) {
        remainingBytes -= TOMBSTONE_OVERHEAD_BYTES + keyBytes;
        return remainingBytes >= 0;
    }

    @Override
    public boolean enter(String path, String name, V2Node node) {
        return charge(path.length());
    }

    @Override
    public void leave(V2Node node) {}
}
