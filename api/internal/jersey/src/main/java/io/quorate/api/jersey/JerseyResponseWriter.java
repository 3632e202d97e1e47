package io.quorate.api.jersey;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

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
final class JerseyResponseWriter implements ContainerResponseWriter {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.jersey");

    private static final ResponseHead INTERNAL_ERROR =
            new ResponseHead(500, HeaderFields.of("Content-Type", "text/plain; charset=utf-8"));
    private static final byte[] INTERNAL_ERROR_BODY =
            "the request could not be served; the log says more\n"
                    .getBytes(StandardCharsets.US_ASCII);

    private final HttpResponseWriter response;
    private final boolean headRequest;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream(256);
    private ResponseHead head;
    private StreamingBody streamingBody;

    /**
     * @param headRequest whether the client asks by HEAD, for the length of the body alone
     */
    JerseyResponseWriter(HttpResponseWriter response, boolean headRequest) {
        this.response = response;
        this.headRequest = headRequest;
    }

    @Override
    public OutputStream writeResponseStatusAndHeaders(
            long length, ContainerResponse containerResponse) {
        List<String> fields = new ArrayList<>();
        containerResponse
                .getStringHeaders()
                .forEach((name, values) ->
                        values.forEach(value -> {
                            fields.add(name);
                            // With the blank that everybody else writes, and clients may compare
                            // with.
                            fields.add(value.replace(";charset=", "; charset="));
                        }));
        head =
                new ResponseHead(
                        containerResponse.getStatus(),
                        HeaderFields.of(fields.toArray(String[]::new)));
        if (containerResponse.getEntity() instanceof StreamingBody entity) {
            streamingBody = entity;
        }
        if (headRequest) {
            // The connection tells its length and keeps it.
            body.writeBytes(new byte[(int) Math.max(0, length)]);
        }
        return body;
    }

    /** Without this Jersey does not know the length. */
    @Override
    public boolean enableResponseBuffering() {
        return headRequest;
    }

    @Override
    public void failure(Throwable error) {
        sendInternalError(response, error);
    }

    /** Tells the log why a request was not served, and the client only that it was not. */
    static void sendInternalError(HttpResponseWriter response, Throwable error) {
        LOG.log(
                Level.WARNING,
                "failed to serve a request",
                LogFields.of("error", error.toString()));
        response.send(INTERNAL_ERROR, INTERNAL_ERROR_BODY);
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
        if (streamingBody == null) {
            response.send(head, body.toByteArray());
        } else {
            response.begin(head);
        }
    }

    /** What is still to be written, after a {@link #commit}. */
    Optional<StreamingBody> streamingBody() {
        return Optional.ofNullable(streamingBody);
    }
}
