package io.quorate.backend.xodus;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.env.Cursor;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.util.Arrays;

/**
 * Copies an environment in key order, in short steps between its commits. Commits also change the
 * part that has been copied, so after each step and each commit, the two environments are equal
 * below {@link #nextKey}. Confined to the writer thread.
 */
final class Defragmentation {
    private static final long STEP_BYTES = 256 << 10;

    /** Makes a step of small records about as long as one of large records. */
    private static final int RECORD_COST_BYTES = 128;

    private final XodusDatabase source;
    private final BulkLoader target;
    private byte[] nextKey = {0};

    /**
     * The cost of the records that commits have added to the remaining part since the last step.
     */
    private long addedBytes;

    private @Nullable RuntimeException failure;

    Defragmentation(XodusDatabase source, BulkLoader target) {
        this.source = source;
        this.target = target;
    }

    /** Repeats a commit of the source. A failure is thrown by the next step. */
    void onCommit(WriteBatch batch) {
        if (failure != null) return;
        WriteBatch copiedPart = new WriteBatch();
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put(var keyspace, var key, var value) -> {
                    if (isCopied(keyspace, key)) copiedPart.put(keyspace, key, value);
                    else addedBytes += RECORD_COST_BYTES + value.length;
                }
                case WriteBatch.Delete(var keyspace, var key) -> {
                    if (isCopied(keyspace, key)) copiedPart.delete(keyspace, key);
                }
                case WriteBatch.Clear(var keyspace) -> copiedPart.clear(keyspace);
            }
        }
        try {
            if (!copiedPart.isEmpty()) target.apply(copiedPart);
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    private boolean isCopied(Keyspace keyspace, byte[] key) {
        byte[] xodusKey = XodusDatabase.toByteArray(StateWriter.toXodusKey(keyspace, key));
        return Arrays.compareUnsigned(xodusKey, nextKey) < 0;
    }

    /** Copies more than commits have added, and returns whether the copy is complete. */
    boolean step() {
        if (failure != null) throw failure;
        long limitBytes = STEP_BYTES + 2 * addedBytes;
        addedBytes = 0;
        Transaction transaction = source.beginReadTransaction();
        try {
            return XodusDatabase.callXodus(() -> copy(transaction, limitBytes));
        } catch (StorageException e) {
            throw source.onReadFailure(e);
        } finally {
            transaction.abort();
        }
    }

    private boolean copy(Transaction transaction, long limitBytes) {
        try (Cursor cursor = source.dataStore().openCursor(transaction)) {
            boolean found = cursor.getSearchKeyRange(XodusDatabase.toByteIterable(nextKey)) != null;
            for (long bytes = 0; found; found = cursor.getNext()) {
                nextKey = XodusDatabase.toByteArray(cursor.getKey());
                if (bytes >= limitBytes) return false;
                ByteIterable key = XodusDatabase.toByteIterable(nextKey);
                byte[] value = source.chunkedValues().decode(transaction, cursor.getValue());
                target.put(key, value);
                bytes += RECORD_COST_BYTES + value.length;
            }
            return true;
        }
    }
}
