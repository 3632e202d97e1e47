package io.quorate.transport.common.framed;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;

/**
 * The streams of a socket as they are.
 *
 * @param raw below TLS if there is any
 */
public record SocketPipe(Socket raw, InputStream in, OutputStream out) implements Pipe {
    @Override
    public void setReadTimeout(int millis) throws IOException {
        raw.setSoTimeout(millis);
    }

    /** It is the socket below that closes: TLS would first wait for a write that hangs. */
    @Override
    public void close() {
        try {
            raw.close();
        } catch (IOException e) {
            // It is of no use any more, which is all that was wanted.
        }
    }
}
