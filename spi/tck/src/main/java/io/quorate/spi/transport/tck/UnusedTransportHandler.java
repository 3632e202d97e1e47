package io.quorate.spi.transport.tck;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.TransportHandler;

import java.io.InputStream;
import java.util.Optional;

/** A handler for tests that expect no callbacks. Every method throws {@link AssertionError}. */
final class UnusedTransportHandler implements TransportHandler {
    @Override
    public Optional<RejectionReason> admit(Peer from) {
        throw new AssertionError("unexpected inbound connection");
    }

    @Override
    public void onMessage(long from, byte[] message) {
        throw new AssertionError("unexpected message");
    }

    @Override
    public void onSnapshot(long from, byte[] header, InputStream body) {
        throw new AssertionError("unexpected snapshot");
    }

    @Override
    public void onUnreachable(long to) {
        throw new AssertionError("unexpected report of an unreachable peer");
    }

    @Override
    public void onRejected(long memberId, RejectionReason reason, String explanation) {
        throw new AssertionError("unexpected rejection");
    }
}
