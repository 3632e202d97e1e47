package io.quorate.engine.backup.restore;

import io.quorate.api.common.MemberScope;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ForwardingStateStore;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Commits one batch on another thread while the caller builds the next. Reads wait for that commit.
 * If it fails, all later commits and reads throw a {@link
 * java.util.concurrent.CompletionException}. Commits are never synced, so this is only for scratch
 * data. Not thread-safe.
 */
final class PipelinedStateStore extends ForwardingStateStore {
    private final ExecutorService committer =
            Executors.newSingleThreadExecutor(MemberScope.daemonThread("restore-commit").factory());
    private CompletableFuture<?> pendingCommit = CompletableFuture.completedFuture(null);

    PipelinedStateStore(StateStore store) {
        super(store);
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        pendingCommit.join();
        pendingCommit =
                CompletableFuture.runAsync(
                        () -> super.commit(batch, position, Durability.LAZY).join(), committer);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public LogPosition applied() {
        pendingCommit.join();
        return super.applied();
    }

    @Override
    public ReadView view() {
        pendingCommit.join();
        return super.view();
    }

    /** Waits for the last commit. The underlying store stays open. */
    @Override
    public void close() {
        committer.close();
    }
}
