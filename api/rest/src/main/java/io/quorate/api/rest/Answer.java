package io.quorate.api.rest;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.ReplyHead;
import io.quorate.api.text.LogFields;

import org.glassfish.jersey.server.ContainerResponse;
import org.glassfish.jersey.server.spi.ContainerResponseWriter;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Takes what Jersey answers to a request, and sends it at its end. For the request's thread. */
final class Answer implements ContainerResponseWriter {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.rest");

    private static final ReplyHead FAILED =
            new ReplyHead(500, HeaderFields.of("Content-Type", "text/plain; charset=utf-8"));
    private static final byte[] REASON =
            "the request could not be served; the log says more\n"
                    .getBytes(StandardCharsets.US_ASCII);

    private final HttpReply reply;
    private final boolean bodiless;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream(256);
    private ReplyHead head;
    private LateBody late;

    /**
     * @param bodiless whether the client asks by HEAD, for the length of the body alone
     */
    Answer(HttpReply reply, boolean bodiless) {
        this.reply = reply;
        this.bodiless = bodiless;
    }

    @Override
    public OutputStream writeResponseStatusAndHeaders(long length, ContainerResponse answer) {
        List<String> fields = new ArrayList<>();
        answer.getStringHeaders()
                .forEach((name, values) ->
                        values.forEach(value -> {
                            fields.add(name);
                            // With the blank that everybody else writes, and clients may compare
                            // with.
                            fields.add(value.replace(";charset=", "; charset="));
                        }));
        head = new ReplyHead(answer.getStatus(), HeaderFields.of(fields.toArray(String[]::new)));
        if (answer.getEntity() instanceof LateBody entity) {
            late = entity;
        }
        if (bodiless) {
            // The connection tells its length and keeps it.
            body.writeBytes(new byte[(int) Math.max(0, length)]);
        }
        return body;
    }

    /** Without this Jersey does not know the length. */
    @Override
    public boolean enableResponseBuffering() {
        return bodiless;
    }

    @Override
    public void failure(Throwable error) {
        fail(reply, error);
    }

    /** Tells the log why a request was not served, and the client only that it was not. */
    static void fail(HttpReply reply, Throwable error) {
        LOG.log(
                Level.WARNING,
                "failed to serve a request",
                LogFields.of("error", error.toString()));
        reply.send(FAILED, REASON);
    }

    @Override
    public boolean suspend(long time, TimeUnit unit, TimeoutHandler handler) {
        throw new IllegalStateException(
                "a resource suspends its request; it may return a LateBody");
    }

    @Override
    public void setSuspendTimeout(long time, TimeUnit unit) {
        throw new IllegalStateException("no request is suspended");
    }

    @Override
    public void commit() {
        if (late == null) {
            reply.send(head, body.toByteArray());
        } else {
            reply.begin(head);
        }
    }

    /** What is still to be written, after a {@link #commit}. */
    Optional<LateBody> late() {
        return Optional.ofNullable(late);
    }
}
