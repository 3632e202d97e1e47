package io.quorate.engine.node.membership;

import com.google.protobuf.ByteString;

import java.util.concurrent.CompletableFuture;

/**
 * Keeps a value that identifies a member's data with that data: the encoded {@link
 * ClusterIdentity}, the timeline (ADR 50), or the record of a forced start. Reads and writes are
 * never concurrent.
 */
public interface IdentityStore {
    /** The store of a member whose data does not survive a restart. */
    IdentityStore NONE =
            new IdentityStore() {
                @Override
                public ByteString read() {
                    return ByteString.EMPTY;
                }

                @Override
                public void write(ByteString identity) {}
            };

    /**
     * Returns what was last written, or no bytes if nothing was.
     *
     * @throws io.quorate.spi.storage.StorageException if the content is unreadable or corrupt
     */
    ByteString read();

    /**
     * Replaces the content atomically. Durable on return.
     *
     * @throws io.quorate.spi.storage.StorageException if the write fails
     */
    void write(ByteString identity);

    /**
     * Starts to test whether a write would succeed now. Changes nothing, does not block, and may
     * overlap a read or a write.
     *
     * @return a future that fails with the reason why it would not
     */
    default CompletableFuture<Void> probe() {
        return CompletableFuture.completedFuture(null);
    }
}
