package io.quorate.spi.transport;

import java.io.InputStream;
import java.net.Socket;

/**
 * An HTTP/1.1 connection that a transport has accepted on a peer address. The transport has
 * completed the TLS handshake, counts the connection toward its limit, and closes it when it has
 * been served or the transport is closed.
 *
 * @param rawSocket the underlying socket, without TLS, for setting timeouts and aborting blocked
 *     I/O
 * @param socket the TLS socket, or {@code rawSocket} if there is no TLS
 * @param in the input of {@code socket}, starting at its first byte
 * @param onPeerAdmitted called when the client has been admitted as a member, whose connection must
 *     not be closed in favor of other HTTP clients
 */
public record HttpConnection(
        Socket rawSocket, Socket socket, InputStream in, Runnable onPeerAdmitted) {}
