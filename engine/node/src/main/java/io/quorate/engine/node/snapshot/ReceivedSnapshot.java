package io.quorate.engine.node.snapshot;

import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.SnapshotInstaller;

import java.util.concurrent.CompletableFuture;

/**
 * A snapshot that has been received and staged, but not yet installed.
 *
 * @param message the SNAP message to step into Raft
 * @param installer holds the staged records; must be either committed or closed
 * @param future completes when the snapshot is installed or ignored
 */
public record ReceivedSnapshot(
        Message message, SnapshotInstaller installer, CompletableFuture<Void> future) {
    /** Discards the snapshot because this member is already past its index. */
    public void ignore() {
        installer.close();
        future.complete(null);
    }

    public void fail(RuntimeException cause) {
        installer.close();
        future.completeExceptionally(cause);
    }
}
