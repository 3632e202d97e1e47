package io.quorate.api.tls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Adapts a connected, blocking {@link SocketChannel} to a {@link Socket}. The JDK offers Unix
 * domain sockets only as channels, but layers TLS only over sockets.
 *
 * <p>A read timeout closes the socket, because a blocking channel read cannot be aborted otherwise.
 * TCP options are accepted and ignored. One thread may read while another writes, and any thread
 * may close.
 */
public class ChannelSocket extends Socket {
    private final SocketChannel channel;
    private final InputStream in = new ChannelInputStream();
    private final OutputStream out = new ChannelOutputStream();
    private volatile int readTimeoutMillis;

    /** Wraps a connected channel and takes ownership of it. */
    public ChannelSocket(SocketChannel channel) {
        this.channel = channel;
    }

    /**
     * Connects to a Unix domain socket.
     *
     * @param timeoutMillis how long to wait if the server's accept queue is full; 0 for no limit
     */
    public static ChannelSocket connect(Path file, int timeoutMillis) throws IOException {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        ChannelSocket socket = new ChannelSocket(channel);
        try {
            socket.withTimeout(
                    timeoutMillis, () -> channel.connect(UnixDomainSocketAddress.of(file)));
            return socket;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Reads at least one byte, blocking for at most {@link #getSoTimeout}. Returns the number of
     * bytes read, or -1 at end of stream.
     */
    protected int read(ByteBuffer target) throws IOException {
        return withTimeout(readTimeoutMillis, () -> channel.read(target));
    }

    /** Writes all remaining bytes. The caller may reuse the buffer afterwards. */
    protected void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) channel.write(bytes);
    }

    private interface BlockingOperation<T> {
        T call() throws IOException;
    }

    private <T> T withTimeout(int timeoutMillis, BlockingOperation<T> operation)
            throws IOException {
        if (timeoutMillis == 0) return operation.call();
        CompletableFuture<Void> completion = new CompletableFuture<>();
        completion
                .orTimeout(timeoutMillis, TimeUnit.MILLISECONDS)
                .exceptionally(timeout -> closeQuietly());
        try {
            return operation.call();
        } catch (IOException e) {
            throw completion.isDone()
                    ? new SocketTimeoutException("timed out after " + timeoutMillis + " ms")
                    : e;
        } finally {
            completion.complete(null);
        }
    }

    private Void closeQuietly() {
        try {
            channel.close();
        } catch (IOException e) {
            // The channel is unusable either way.
        }
        return null;
    }

    @Override
    public InputStream getInputStream() {
        return in;
    }

    @Override
    public OutputStream getOutputStream() {
        return out;
    }

    @Override
    public SocketChannel getChannel() {
        return channel;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    @Override
    public void shutdownInput() throws IOException {
        channel.shutdownInput();
    }

    @Override
    public void shutdownOutput() throws IOException {
        channel.shutdownOutput();
    }

    @Override
    public boolean isConnected() {
        return channel.isConnected();
    }

    @Override
    public boolean isBound() {
        return true;
    }

    @Override
    public boolean isClosed() {
        return !channel.isOpen();
    }

    @Override
    public boolean isInputShutdown() {
        return isClosed();
    }

    @Override
    public boolean isOutputShutdown() {
        return isClosed();
    }

    /** Returns the loopback address as a placeholder. */
    @Override
    public InetAddress getInetAddress() {
        return InetAddress.getLoopbackAddress();
    }

    /** Returns the loopback address as a placeholder. */
    @Override
    public InetAddress getLocalAddress() {
        return InetAddress.getLoopbackAddress();
    }

    /** Returns 0 as a placeholder. */
    @Override
    public int getPort() {
        return 0;
    }

    /** Returns 0 as a placeholder. */
    @Override
    public int getLocalPort() {
        return 0;
    }

    @Override
    public @Nullable SocketAddress getRemoteSocketAddress() {
        try {
            return channel.getRemoteAddress();
        } catch (IOException e) {
            return null;
        }
    }

    @Override
    public @Nullable SocketAddress getLocalSocketAddress() {
        try {
            return channel.getLocalAddress();
        } catch (IOException e) {
            return null;
        }
    }

    @Override
    public void setSoTimeout(int timeoutMillis) {
        readTimeoutMillis = timeoutMillis;
    }

    @Override
    public int getSoTimeout() {
        return readTimeoutMillis;
    }

    @Override
    public void setTcpNoDelay(boolean on) {}

    @Override
    public boolean getTcpNoDelay() {
        return true;
    }

    @Override
    public void setSoLinger(boolean on, int seconds) {}

    @Override
    public int getSoLinger() {
        return -1;
    }

    @Override
    public void setKeepAlive(boolean on) {}

    @Override
    public boolean getKeepAlive() {
        return false;
    }

    @Override
    public String toString() {
        return "socket on " + channel;
    }

    /**
     * Needed because a stream from {@code Channels.newInputStream} cannot read while another thread
     * writes.
     */
    private final class ChannelInputStream extends InputStream {
        @Override
        public int read() throws IOException {
            byte[] singleByte = new byte[1];
            return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, bytes.length);
            if (length == 0) return 0;
            return ChannelSocket.this.read(ByteBuffer.wrap(bytes, offset, length));
        }

        @Override
        public void close() throws IOException {
            ChannelSocket.this.close();
        }
    }

    private final class ChannelOutputStream extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            ChannelSocket.this.write(ByteBuffer.wrap(bytes, offset, length));
        }

        @Override
        public void close() throws IOException {
            ChannelSocket.this.close();
        }
    }
}
