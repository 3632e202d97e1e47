package io.quorate.api.listener;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Set;

/** One request of HTTP/2, as a connection of HTTP/1.1 that brings nothing else. */
final class PageCall extends SingleRequestContext implements HttpCall {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.listener");

    /** Pieces of a body that Helidon has not read yet; above it the client waits. */
    private static final int PIECES_MAX = 4;

    private static final byte[] LAST_CHUNK = "0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final Set<String> BODILESS = Set.of("GET", "HEAD", "OPTIONS", "DELETE");

    private final DataReader reader = DataReader.create(this::next);
    private final PageAnswer answer;

    /** Whether the length of the body is not known before its end. */
    private final boolean chunked;

    /** Null once Helidon has it. */
    private byte[] head;

    // Guarded by this.
    private final ArrayDeque<byte[]> body = new ArrayDeque<>();
    private boolean ended;
    private boolean endTold;
    private boolean gone;
    private boolean served;

    PageCall(ConnectionContext connection, HttpRequest request, HttpReply reply) {
        super(connection);
        boolean open = request.header("content-length").isEmpty();
        this.ended = open && BODILESS.contains(request.method());
        this.endTold = ended;
        this.chunked = open && !ended;
        this.head = head(request).getBytes(StandardCharsets.ISO_8859_1);
        this.answer = new PageAnswer(reply, request.method().equals("HEAD"));
    }

    private String head(HttpRequest request) {
        StringBuilder text = new StringBuilder(256);
        text.append(request.method()).append(' ').append(request.path());
        if (!request.query().isEmpty()) {
            text.append('?').append(request.query());
        }
        text.append(" HTTP/1.1\r\n");
        request.headers((name, value) -> {
            // Expect concerns the client's connection, and interim responses are not forwarded.
            if (!name.equals("expect")) text.append(name).append(": ").append(value).append("\r\n");
        });
        if (chunked) {
            text.append("Transfer-Encoding: chunked\r\n");
        }
        return text.append("\r\n").toString();
    }

    /** Runs to the end of the answer. */
    void serve(ServerConnectionSelector http1, Limit limit) {
        try {
            http1.connection(this).handle(limit);
        } catch (CloseConnectionException e) {
            // So it ends: there is no further request.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "a page was not served to its end", e);
        } finally {
            synchronized (this) {
                served = true;
                body.clear();
                notifyAll();
            }
            answer.finish();
        }
    }

    // ---- what Helidon meets

    @Override
    public DataReader dataReader() {
        return reader;
    }

    @Override
    public DataWriter dataWriter() {
        return answer;
    }

    private byte[] next() {
        if (head != null) {
            byte[] first = head;
            head = null;
            return first;
        }
        byte[] piece = nextOfBody();
        if (piece == null || !chunked) {
            return piece;
        }
        if (piece == LAST_CHUNK) {
            return piece;
        }
        byte[] size =
                (Integer.toHexString(piece.length) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        byte[] chunk = Arrays.copyOf(size, size.length + piece.length + 2);
        System.arraycopy(piece, 0, chunk, size.length, piece.length);
        chunk[chunk.length - 2] = '\r';
        chunk[chunk.length - 1] = '\n';
        return chunk;
    }

    /** Waits for the next piece; null when the body is over, and with it the connection. */
    private synchronized byte[] nextOfBody() {
        while (body.isEmpty() && !ended && !gone) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CloseConnectionException("interrupted", e);
            }
        }
        if (gone) {
            throw new CloseConnectionException("the client has gone");
        }
        notifyAll();
        if (body.isEmpty() && chunked && !endTold) {
            endTold = true;
            return LAST_CHUNK;
        }
        return body.poll();
    }

    // ---- what the client does

    @Override
    public void body(byte[] bytes, int offset, int length) {
        byte[] piece = Arrays.copyOfRange(bytes, offset, offset + length);
        synchronized (this) {
            while (body.size() >= PIECES_MAX && !served && !gone) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
            if (!served && !ended) {
                body.add(piece);
                notifyAll();
            }
        }
    }

    @Override
    public synchronized void end() {
        ended = true;
        notifyAll();
    }

    @Override
    public void writable() {
        // Helidon's thread waits in its write.
    }

    @Override
    public void gone() {
        answer.abandon();
        synchronized (this) {
            gone = true;
            notifyAll();
        }
    }
}
