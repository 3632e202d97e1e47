package io.quorate.transport.common;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.PushbackInputStream;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * An accepted connection on which the client chooses between plaintext and TLS. The first byte is
 * pushed back into the socket's own stream, because Conscrypt reads from no other.
 */
final class OptionalTlsSocket extends Socket {
    /** The first byte of a TLS connection (RFC 8446, section 5.1). */
    private static final int TLS_HANDSHAKE_RECORD = 22;

    // Guarded by this.
    private @Nullable PushbackInputStream in;

    /** Returns an unbound server socket that accepts such connections. */
    static ServerSocket newServerSocket() throws IOException {
        return new ServerSocket() {
            @Override
            public Socket accept() throws IOException {
                Socket socket = new OptionalTlsSocket();
                implAccept(socket);
                return socket;
            }
        };
    }

    @Override
    public synchronized PushbackInputStream getInputStream() throws IOException {
        if (in == null) in = new PushbackInputStream(super.getInputStream());
        return in;
    }

    /** Waits for the first byte, and returns whether it begins a handshake. Consumes nothing. */
    boolean beginsWithTls() throws IOException {
        PushbackInputStream input = getInputStream();
        int first = input.read();
        if (first >= 0) input.unread(first);
        return first == TLS_HANDSHAKE_RECORD;
    }
}
