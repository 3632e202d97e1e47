package io.quorate.engine.state.mvcc;

import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Keeps the {@link Inventory} of a store recent, and checks the records that loading has skipped.
 * Confined to the apply thread, except for that check.
 */
public final class RecordVerifier implements AutoCloseable {
    private final long checkpointRevision;

    /** Held by the check, so that {@link #close} can wait for it. */
    private final ReentrantLock checkLock = new ReentrantLock();

    private Inventory inventory;
    private volatile boolean closed;

    /** The view of a check that has not ended. Guarded by {@link #checkLock}. */
    private @Nullable ReadView view;

    /** Creates the verifier of a store that has just been loaded. */
    public RecordVerifier(IndexLoader.Loaded loaded) {
        this.inventory = loaded.inventory();
        this.checkpointRevision = loaded.checkpointRevision();
    }

    /** Adds a new inventory to a batch if one is due; see {@link Inventory#update}. */
    public void beforeCommit(IndexSnapshot state, boolean isSync, WriteBatch batch) {
        inventory = inventory.update(state, isSync, batch);
    }

    /**
     * Starts checking the records that the index checkpoint covers, if one was loaded. Until the
     * check has ended, a read of a missing record fails by itself.
     *
     * @param state the current state, all of which is committed to the store
     * @param onFailure receives a {@link StorageException}, on the executor
     */
    public void start(
            StateStore store,
            IndexSnapshot state,
            Executor executor,
            Consumer<Throwable> onFailure) {
        if (checkpointRevision == 0) return;
        Inventory expected = inventory;
        view = store.view();
        executor.execute(() -> {
            try {
                check(open ->
                        expected.verifyRecords(open, state, checkpointRevision, () -> closed));
            } catch (StorageException e) {
                if (!closed) onFailure.accept(e);
            }
        });
    }

    /** Passes the view to an action and closes it, unless it is closed already. */
    private void check(Consumer<ReadView> action) {
        checkLock.lock();
        try (ReadView open = view) {
            view = null;
            if (open != null) action.accept(open);
        } finally {
            checkLock.unlock();
        }
    }

    /** Cancels the check, and waits for it to release its view. */
    @Override
    public void close() {
        closed = true;
        check(_ -> {});
    }
}
