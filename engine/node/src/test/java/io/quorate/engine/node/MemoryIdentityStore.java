package io.quorate.engine.node;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.spi.storage.StorageException;

/** An identity store that survives the restarts of a member within a test. */
public final class MemoryIdentityStore implements IdentityStore {
    /** Whether writes fail for lack of space. */
    public volatile boolean full;

    private volatile ByteString content = ByteString.EMPTY;

    @Override
    public ByteString read() {
        return content;
    }

    @Override
    public void write(ByteString identity) {
        if (full) throw new StorageException.NoSpaceException("the disk is full", null);
        content = identity;
    }
}
