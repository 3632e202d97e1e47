package io.quorate.api.http.http2;

/**
 * Messages that leave together: what a handler sends on streaming calls of one connection within
 * {@link #run} is written when that ends, in as few writes as it fits, instead of a write for each
 * message; and behind the calls of the connection that have their turn at that moment, with what
 * they send. On calls of other servers it changes nothing.
 *
 * <p>Bound to the thread that runs it and visible in a scope only, because {@code
 * io.grpc.ServerCall} knows no flush and interceptors may stand between a handler and its call.
 */
public final class SendBatch {
    private static final ScopedValue<SendBatch> CURRENT = ScopedValue.newInstance();

    /** Where something waits to be flushed; null for nowhere. */
    private Http2Writer pendingWriter;

    /** As above, of an answer that is no gRPC. */
    private Runnable pendingFlush;

    private SendBatch() {}

    /** Runs the handler's sends and then writes them. Within another batch, joins that one. */
    public static void run(Runnable sends) {
        if (CURRENT.isBound()) {
            sends.run();
            return;
        }
        SendBatch batch = new SendBatch();
        try {
            ScopedValue.where(CURRENT, batch).run(sends);
        } finally {
            batch.flush();
        }
    }

    /** Sends what {@link Http2Writer#send} takes, now or with the batch that runs. */
    public static void send(
            Http2Writer writer,
            OutboundStream stream,
            byte[] headers,
            byte[] message,
            byte[] trailers) {
        if (!CURRENT.isBound()) {
            writer.send(stream, headers, message, trailers);
            return;
        }
        SendBatch batch = CURRENT.get();
        if (batch.pendingWriter != writer) {
            batch.flush();
        }
        if (writer.isReady(stream)) {
            batch.pendingWriter = writer;
            writer.offer(stream, headers, message, trailers);
        } else {
            // It may wait for room, which comes when what was held back has been written.
            batch.flush();
            writer.send(stream, headers, message, trailers);
        }
    }

    /**
     * Writes what an answer that is no gRPC holds back: at the end of the batch that runs, or now.
     *
     * @param flush the same object for one answer
     */
    public static void flush(Runnable flush) {
        if (!CURRENT.isBound()) {
            flush.run();
            return;
        }
        SendBatch batch = CURRENT.get();
        if (batch.pendingFlush != flush) {
            batch.flush();
            batch.pendingFlush = flush;
        }
    }

    private void flush() {
        Http2Writer writer = pendingWriter;
        Runnable action = pendingFlush;
        pendingWriter = null;
        pendingFlush = null;
        if (writer != null) {
            writer.flushCoalesced();
        }
        if (action != null) {
            action.run();
        }
    }
}
