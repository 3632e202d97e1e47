package io.quorate.transport.common.framed;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** A bidirectional byte stream. One thread may read, and one thread at a time may write. */
public interface Pipe extends AutoCloseable {
    /** Returns the input. A read that times out throws {@link IOException}. */
    InputStream in();

    /** Returns the output. Writes block while the peer is not reading. */
    OutputStream out();

    /** Sets the read timeout in milliseconds; 0 disables it. */
    void setReadTimeout(int millis) throws IOException;

    /** Closes the connection immediately, aborting blocked reads and writes. Idempotent. */
    @Override
    void close();
}
