package io.quorate.transport.common.framed;

import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.ReceiveLimit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads the messages of a connection, whichever member has dialed it. Thread-safe. */
record MessageReceiver(TransportEnv env, TransportHandler handler, ReceiveLimit limit) {
    /** Delivers messages and responds to pings, until the peer ends the connection. */
    void receive(long peerId, FramedConnection connection) throws IOException {
        List<byte[]> batch = new ArrayList<>();
        try (var reservation = limit.newReservation(connection::close)) {
            for (boolean ended = false; !ended; ) {
                FrameCodec.Frame frame = connection.codec().read(reservation);
                switch (frame.kind()) {
                    case MESSAGE -> {
                        env.metrics().received(peerId, frame.payload().length);
                        batch.add(frame.payload());
                    }
                    case PING -> connection.send(FrameCodec.Kind.PONG, frame.payload());
                    case END -> ended = true;
                    default ->
                            throw new IOException(
                                    "unexpected frame "
                                            + frame.kind()
                                            + " on a message connection");
                }
                if (!batch.isEmpty() && (ended || !connection.codec().hasBufferedFrame())) {
                    handler.onMessages(peerId, batch);
                    batch.clear();
                }
                if (batch.isEmpty()) reservation.clear();
            }
        }
    }
}
