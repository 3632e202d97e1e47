package io.quorate.engine.service.v2.keys;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.jersey.StreamingBody;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.V2Backend;

import jakarta.ws.rs.core.Response;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/**
 * A {@code /v2/keys} response, which can be sent through Jersey or directly on a connection.
 *
 * @param index the v2 store index, sent as {@code X-Etcd-Index}
 * @param json the body, unless it is streamed
 * @param stream the body if it is streamed; sending the response closes it
 */
public record KeyResponse(int status, long index, byte[] json, @Nullable StreamingBody stream) {

    KeyResponse(int status, long index, byte[] json) {
        this(status, index, json, null);
    }

    KeyResponse(int status, long index, StreamingBody stream) {
        this(status, index, new byte[0], stream);
    }

    public static KeyResponse of(KeyException failure) {
        return new KeyResponse(failure.status(), failure.index, KeyJson.encodeError(failure));
    }

    void send(V2Backend backend, HttpResponseWriter writer) {
        var head = new ResponseHead(status, HeaderFields.of(headers(backend)));
        if (stream == null) {
            writer.send(head, json);
        } else {
            writer.begin(head);
            stream.writeAndEnd(writer);
        }
    }

    public Response.ResponseBuilder toJaxRs(V2Backend backend) {
        Response.ResponseBuilder response =
                Response.status(status).entity(stream == null ? json : stream);
        String[] headers = headers(backend);
        for (int i = 0; i < headers.length; i += 2) response.header(headers[i], headers[i + 1]);
        return response;
    }

    /** Returns alternating header names and values. Error responses have no Raft headers. */
    private String[] headers(V2Backend backend) {
        String[] allHeaders = {
            "Content-Type",
            "application/json",
            V2Backend.CLUSTER_ID_HEADER,
            backend.clusterId(),
            V2Backend.INDEX_HEADER,
            Long.toUnsignedString(index),
            "X-Raft-Index",
            Long.toString(backend.cluster().committedIndex()),
            "X-Raft-Term",
            Long.toString(backend.cluster().term())
        };
        return status < 400 ? allHeaders : Arrays.copyOf(allHeaders, allHeaders.length - 4);
    }
}
