package io.quorate.api.jersey;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import org.glassfish.jersey.server.ContainerResponse;
import org.glassfish.jersey.server.spi.ContainerResponseWriter;
import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Buffers Jersey's response to one request and sends it on commit. Confined to the request's
 * thread.
 */
final class JerseyResponseWriter implements ContainerResponseWriter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.jersey");

    private static final ResponseHead INTERNAL_ERROR =
            new ResponseHead(500, HeaderFields.of("Content-Type", "text/plain; charset=utf-8"));
    private static final byte[] INTERNAL_ERROR_BODY =
            "internal server error; see the server log for details\n"
                    .getBytes(StandardCharsets.US_ASCII);

    private final HttpResponseWriter response;
    private final boolean headRequest;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream(256);

    /** Null until Jersey writes the status and headers, which it does before it commits. */
    private @Nullable ResponseHead head;

    private @Nullable StreamingBody streamingBody;

    /**
     * Creates a writer.
     *
     * @param headRequest whether the request method is HEAD, so that only the body's length is sent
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
                            // Other servers write a space before the parameter, and clients may
                            // compare the exact value.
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
            // A placeholder: the connection sends the body's length but not its content.
            body.writeBytes(new byte[(int) Math.max(0, length)]);
        }
        return body;
    }

    /**
     * Enables buffering for HEAD requests, because Jersey does not know the body's length
     * otherwise.
     */
    @Override
    public boolean enableResponseBuffering() {
        return headRequest;
    }

    @Override
    public void failure(Throwable error) {
        sendInternalError(response, error);
    }

    /** Logs the cause and sends status 500 without details. */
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
                "suspending a request is not supported; return a StreamingBody instead");
    }

    @Override
    public void setSuspendTimeout(long time, TimeUnit unit) {
        throw new IllegalStateException("suspending a request is not supported");
    }

    @Override
    public void commit() {
        if (streamingBody == null) {
            response.send(Objects.requireNonNull(head), body.toByteArray());
        } else {
            response.begin(Objects.requireNonNull(head));
        }
    }

    /** Returns the body that remains to be streamed after {@link #commit}, if any. */
    Optional<StreamingBody> streamingBody() {
        return Optional.ofNullable(streamingBody);
    }
}
