package io.quorate.engine.server.network;

import io.quorate.api.common.LogFields;
import io.quorate.spi.transport.HttpConnection;
import io.quorate.spi.transport.HttpFallback;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Adapts a connection that a transport provides only as streams, and has already authenticated. It
 * supports what an {@link HttpConnection} is used for, and has no address. Thread-safe.
 *
 * <p>The only way to abort I/O on such streams is to return to the transport, which then closes the
 * connection. Another thread therefore serves it, while the transport's thread waits for {@link
 * #close} or a read timeout.
 */
final class StreamSocket extends Socket {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final long TIMEOUT_CHECK_MILLIS = 250;

    private final InputStream in;
    private final OutputStream out;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile int timeoutMillis;
    private volatile OptionalLong readingSince = OptionalLong.empty();

    private StreamSocket(InputStream in, OutputStream out) {
        this.in = new TimedInput(in);
        this.out = out;
    }

    /** Blocks until the connection has been served, closed or timed out. */
    static void serve(InputStream in, OutputStream out, HttpFallback server, ThreadFactory threads)
            throws IOException {
        try (var socket = new StreamSocket(in, out)) {
            threads.newThread(() -> socket.serveWith(server)).start();
            while (!socket.closed.await(TIMEOUT_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                if (socket.hasTimedOut()) throw new SocketTimeoutException("read timed out");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    private void serveWith(HttpFallback server) {
        try {
            server.serve(new HttpConnection(this, this, in, () -> {}));
        } catch (IOException | RuntimeException e) {
            // A plugin's streams may throw anything once it has closed them.
            LOG.log(System.Logger.Level.DEBUG, "peer HTTP connection failed", e);
        } finally {
            close();
        }
    }

    private boolean hasTimedOut() {
        long now = System.nanoTime();
        long timeout = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        return timeout > 0 && now - readingSince.orElse(now) > timeout;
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
    public void setSoTimeout(int millis) {
        timeoutMillis = millis;
    }

    @Override
    public void setKeepAlive(boolean enabled) {
        // The transport owns the socket options.
    }

    /** Only flushes. The response tells the client to close the connection. */
    @Override
    public void shutdownOutput() throws IOException {
        out.flush();
    }

    @Override
    public boolean isClosed() {
        return closed.getCount() == 0;
    }

    @Override
    public void close() {
        closed.countDown();
    }

    /** Records since when a read has been blocked. */
    private final class TimedInput extends InputStream {
        private final InputStream source;

        TimedInput(InputStream source) {
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (isClosed()) throw new SocketException("the connection is closed");
            readingSince = OptionalLong.of(System.nanoTime());
            try {
                return source.read(bytes, offset, length);
            } finally {
                readingSince = OptionalLong.empty();
            }
        }
    }
}
