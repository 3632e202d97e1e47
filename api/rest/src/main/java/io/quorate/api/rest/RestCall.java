package io.quorate.api.rest;

import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;

import java.io.ByteArrayOutputStream;
import java.util.function.Supplier;

/** One request: it is answered in the thread that brings it, once it is complete. */
final class RestCall implements HttpCall {
    private final Supplier<Application> application;
    private final HttpRequest request;
    private final HttpReply reply;
    private final int bodyBytesMax;

    /** Null once it is complete: a connection keeps its last call, maybe for days. */
    private ByteArrayOutputStream body = new ByteArrayOutputStream(0);

    /** Guarded by this: writes a late body. */
    private Thread writer;

    private boolean gone;

    RestCall(
            Supplier<Application> application,
            HttpRequest request,
            HttpReply reply,
            int bodyBytesMax) {
        this.application = application;
        this.request = request;
        this.reply = reply;
        this.bodyBytesMax = bodyBytesMax;
    }

    @Override
    public void body(byte[] bytes, int offset, int length) {
        body.write(bytes, offset, Math.min(length, bodyBytesMax + 1 - body.size()));
    }

    @Override
    public void end() {
        RawRequest whole = new RawRequest(request, body.toByteArray());
        body = null;
        application.get().answer(whole, reply).ifPresent(this::start);
    }

    private synchronized void start(LateBody late) {
        reply.sendHead();
        writer = Thread.ofVirtual().name("late-body").unstarted(() -> write(late));
        if (gone) {
            writer.interrupt();
        }
        writer.start();
    }

    private void write(LateBody late) {
        try (late) {
            late.write(reply::write);
        } catch (InterruptedException e) {
            // Nobody waits for the rest.
        } finally {
            reply.end();
        }
    }

    @Override
    public void writable() {
        // Whoever writes is held up by the connection.
    }

    @Override
    public synchronized void gone() {
        gone = true;
        if (writer != null) {
            writer.interrupt();
        }
    }
}
