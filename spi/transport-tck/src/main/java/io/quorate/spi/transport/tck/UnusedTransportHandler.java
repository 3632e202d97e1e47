package io.quorate.spi.transport.tck;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.TransportHandler;

import java.io.InputStream;
import java.util.Optional;

/** A handler that nothing is to reach. */
final class UnusedTransportHandler implements TransportHandler {
    @Override
    public Optional<RejectionReason> admit(Peer from) {
        throw new AssertionError("nobody can come in");
    }

    @Override
    public void onMessage(long from, byte[] message) {
        throw new AssertionError("nobody can send");
    }

    @Override
    public void onSnapshot(long from, byte[] header, InputStream body) {
        throw new AssertionError("nobody can send");
    }

    @Override
    public void onUnreachable(long to) {
        throw new AssertionError("there is no peer");
    }

    @Override
    public void onRejected(long memberId, RejectionReason reason, String explanation) {
        throw new AssertionError("there is no peer");
    }
}
