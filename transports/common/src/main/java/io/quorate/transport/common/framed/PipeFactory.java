package io.quorate.transport.common.framed;

import io.quorate.api.common.MemberUrl;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;

/**
 * Creates the byte streams on which {@link FramedTransport} runs, and recognizes the inbound
 * connections of its transport. Implementations must be thread-safe. Methods may block; the caller
 * closes the socket on a timeout.
 */
public interface PipeFactory extends AutoCloseable {
    /** The number of leading bytes passed to {@link #matchesPrefix}. */
    int PREFIX_BYTES = 4;

    /** Returns the name of the transport, as given to {@code --transport}. */
    String name();

    /** Returns the ALPN protocols in order of preference, or an empty list. */
    List<String> applicationProtocols();

    /** Returns whether a connection that starts with these bytes uses this transport. */
    boolean matchesPrefix(byte[] prefix);

    /**
     * Returns the bytes to send to a peer that uses another transport, so that it detects the
     * mismatch.
     */
    byte[] mismatchResponse();

    /**
     * Accepts an inbound connection whose prefix has matched.
     *
     * @param rawSocket the underlying socket, without TLS
     * @param in the input, including the prefix
     */
    Pipe accept(Socket rawSocket, InputStream in, OutputStream out) throws IOException;

    /**
     * Returns an unconnected socket for dialing a peer. An implementation that does not use TCP
     * returns its own socket type, and passes inbound sockets to {@link FramedTransport#accept}.
     *
     * @throws IOException if the URL is not supported
     */
    default Socket socket(MemberUrl url) throws IOException {
        return new Socket();
    }

    /**
     * Returns whether {@link #socket} connects to the address in the peer URL. If so, the transport
     * probes that address to find out whether a peer is down, and offers a reverse connection to a
     * peer that cannot dial this member's address.
     */
    default boolean dialsPeerUrls() {
        return true;
    }

    /**
     * Returns whether this factory uses ordinary sockets and its pipes block only on the socket. If
     * so, senders write small messages directly, without waking another thread, and {@link #socket}
     * is not used for those connections.
     */
    default boolean supportsDirectWrites() {
        return false;
    }

    /**
     * Starts the protocol on an outbound connection.
     *
     * @param rawSocket the connected underlying socket, without TLS
     * @throws OtherProtocolException if the server responds in another protocol
     */
    Pipe connect(Socket rawSocket, InputStream in, OutputStream out, MemberUrl url)
            throws IOException;

    /**
     * Releases the resources that connections share. All connections are closed before this call.
     */
    @Override
    default void close() {}

    /** Thrown if the server responds in another protocol. */
    final class OtherProtocolException extends IOException {
        private static final long serialVersionUID = 1;

        /**
         * The record type with which a TLS server responds to a plaintext client (RFC 8446 §5.1).
         */
        private static final int TLS_ALERT = 21;

        private final boolean requiresTls;

        /**
         * Creates the exception.
         *
         * @param prefix the first bytes of the response
         */
        public OtherProtocolException(byte[] prefix) {
            super("the server speaks another protocol");
            this.requiresTls = prefix.length > 0 && prefix[0] == TLS_ALERT;
        }

        /** Returns whether the server expects TLS. */
        boolean requiresTls() {
            return requiresTls;
        }
    }
}
