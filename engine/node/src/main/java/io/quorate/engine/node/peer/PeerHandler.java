package io.quorate.engine.node.peer;

import io.quorate.spi.transport.TransportHandler;

import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;

/**
 * A {@link TransportHandler} that can also receive a snapshot without blocking until it is
 * installed.
 */
public interface PeerHandler extends TransportHandler {
    /**
     * Like {@link #onSnapshot}, but returns as soon as the body has been read.
     *
     * @return a future that completes when the snapshot is installed or found to be stale, and
     *     fails if it could not be installed
     */
    CompletableFuture<Void> receiveSnapshot(long from, byte[] header, InputStream body)
            throws IOException;
}
