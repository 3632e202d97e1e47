package io.quorate.transport.common;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.spi.transport.TransportException;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;

/** A server socket on a Unix domain socket. Closing it deletes the socket file. */
final class UnixServerSocket extends ServerSocket {
    private final MemberUrl url;
    private final ServerSocketChannel channel =
            ServerSocketChannel.open(StandardProtocolFamily.UNIX);

    private UnixServerSocket(MemberUrl url) throws IOException {
        this.url = url;
        try {
            // Like etcd, replace a file that an earlier process left behind.
            Files.deleteIfExists(url.socketPath());
            channel.bind(UnixDomainSocketAddress.of(url.socketPath()));
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Binds a socket to a URL.
     *
     * @throws TransportException if it cannot be bound
     */
    static UnixServerSocket bindTo(String url) {
        try {
            return new UnixServerSocket(MemberUrl.parse(url));
        } catch (IOException | InvalidValueException e) {
            throw new TransportException(
                    "cannot listen for peers on " + url + ": " + e.getMessage(), e);
        }
    }

    boolean isSecure() {
        return url.isSecure();
    }

    @Override
    public Socket accept() throws IOException {
        return new ChannelSocket(channel.accept());
    }

    @Override
    public void close() throws IOException {
        if (!channel.isOpen()) return;
        channel.close();
        Files.deleteIfExists(url.socketPath());
    }
}
