package io.quorate.engine.node.snapshot;

import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.SnapshotInstaller;

import java.util.concurrent.CompletableFuture;

/**
 * A snapshot of another member, fed but not in place yet.
 *
 * @param message as raft is to see it
 * @param installer holds the rows; the code that ends the snapshot commits or closes it
 * @param future completes when it is in place, or when raft had no use for it
 */
public record ReceivedSnapshot(
        Message message, SnapshotInstaller installer, CompletableFuture<Void> future) {
    /** Raft has no use for it: this member is further already. */
    public void ignore() {
        installer.close();
        future.complete(null);
    }

    public void fail(RuntimeException cause) {
        installer.close();
        future.completeExceptionally(cause);
    }
}
