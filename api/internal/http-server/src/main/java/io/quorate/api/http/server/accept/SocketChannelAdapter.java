package io.quorate.api.http.server.accept;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.Set;

/**
 * Adapts a connected Helidon socket to the {@link SocketChannel} that Helidon's TLS implementation
 * requires. Only blocking read, write and close are supported. One thread may read while another
 * writes.
 */
final class SocketChannelAdapter extends SocketChannel {
    private final HelidonSocket socket;
    // Bytes read from the socket but not consumed yet. Confined to the reading thread.
    private ByteBuffer unreadBytes = ByteBuffer.allocate(0);

    SocketChannelAdapter(HelidonSocket socket) {
        super(SelectorProvider.provider());
        this.socket = socket;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        if (!target.hasRemaining()) return 0;
        if (!unreadBytes.hasRemaining()) {
            byte[] bytes = readChunk();
            if (bytes == null) return -1;
            unreadBytes = ByteBuffer.wrap(bytes);
        }
        int length = Math.min(target.remaining(), unreadBytes.remaining());
        target.put(unreadBytes.slice().limit(length));
        unreadBytes.position(unreadBytes.position() + length);
        return length;
    }

    private byte @Nullable [] readChunk() throws IOException {
        if (!isOpen()) throw new ClosedChannelException();
        try {
            return socket.get();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        if (!isOpen()) throw new ClosedChannelException();
        byte[] bytes = new byte[source.remaining()];
        source.get(bytes);
        try {
            socket.write(BufferData.create(bytes));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return bytes.length;
    }

    @Override
    public SocketAddress getRemoteAddress() {
        return socket.remotePeer().address();
    }

    @Override
    public SocketAddress getLocalAddress() {
        return socket.localPeer().address();
    }

    @Override
    public boolean isConnected() {
        return isOpen();
    }

    @Override
    protected void implCloseSelectableChannel() throws IOException {
        try {
            socket.close();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Does nothing, because a close always follows. */
    @Override
    public SocketChannel shutdownInput() {
        return this;
    }

    /** Does nothing, because a close always follows. */
    @Override
    public SocketChannel shutdownOutput() {
        return this;
    }

    @Override
    public boolean isConnectionPending() {
        return false;
    }

    // ---- Unsupported operations

    @Override
    public long read(ByteBuffer[] target, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] source, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public SocketChannel bind(SocketAddress local) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean connect(SocketAddress remote) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean finishConnect() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket socket() {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> SocketChannel setOption(SocketOption<T> name, T value) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> T getOption(SocketOption<T> name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Set<SocketOption<?>> supportedOptions() {
        return Set.of();
    }

    @Override
    protected void implConfigureBlocking(boolean block) {
        if (!block) throw new UnsupportedOperationException();
    }
}
