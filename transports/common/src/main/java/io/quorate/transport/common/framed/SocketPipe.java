package io.quorate.transport.common.framed;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;

/**
 * A pipe that uses the streams of a socket directly.
 *
 * @param rawSocket the underlying socket, without TLS
 */
public record SocketPipe(Socket rawSocket, InputStream in, OutputStream out) implements Pipe {
    @Override
    public void setReadTimeout(int millis) throws IOException {
        rawSocket.setSoTimeout(millis);
    }

    /** Closes the raw socket, because closing the TLS socket would wait for a blocked write. */
    @Override
    public void close() {
        try {
            rawSocket.close();
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }
}
