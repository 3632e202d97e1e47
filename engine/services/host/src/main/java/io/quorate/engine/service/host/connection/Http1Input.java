package io.quorate.engine.service.host.connection;

import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;

/** Bounds the input that Helidon's HTTP/1.1 parser holds. Confined to the reader thread. */
final class Http1Input {
    private static final int MAX_HELD_BYTES = 96 << 10;

    /** Each read is retained as an array in a list node. */
    private static final int READ_OVERHEAD_BYTES = 64;

    /** Each line of an incomplete request head is retained as several objects. */
    private static final int FIELD_OVERHEAD_BYTES = 256;

    private final GuardedConnection connection;
    private final DataReader input;
    private final DataReader reader = DataReader.create(this::read);
    private long requestEvents;
    private long heldBytes;

    Http1Input(GuardedConnection connection, DataReader input) {
        this.connection = connection;
        this.input = input;
    }

    /** Returns the reader for Helidon. */
    DataReader reader() {
        return reader;
    }

    private byte[] read() {
        // A request body is charged by the handler that consumes it.
        if (requestEvents != connection.requestEvents()
                || (connection.hasRequests() && reader.available() == 0)) {
            requestEvents = connection.requestEvents();
            heldBytes = reader.available();
        }
        if (heldBytes > MAX_HELD_BYTES || connection.isClosed()) {
            throw new CloseConnectionException("too much unprocessed input");
        }
        input.ensureAvailable();
        byte[] bytes = input.readBytes(input.available());
        heldBytes += bytes.length + READ_OVERHEAD_BYTES;
        if (!connection.hasRequests()) {
            for (byte b : bytes) heldBytes += b == '\n' ? FIELD_OVERHEAD_BYTES : 0;
        }
        return bytes;
    }
}
