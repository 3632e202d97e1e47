package io.quorate.engine.v2;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.ReplyHead;

import jakarta.ws.rs.core.Response;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * An answer of the keys, for Jersey or for a connection.
 *
 * @param index of the tree that it is about
 */
record KeyAnswer(int status, long index, String json) {
    static KeyAnswer of(KeyFailure failure) {
        return new KeyAnswer(failure.status(), failure.index, KeyJson.failure(failure));
    }

    void send(Replica from, HttpReply reply) {
        reply.send(new ReplyHead(status, HeaderFields.of(fields(from))), body());
    }

    Response.ResponseBuilder response(Replica from) {
        Response.ResponseBuilder response = Response.status(status).entity(body());
        String[] fields = fields(from);
        for (int i = 0; i < fields.length; i += 2) response.header(fields[i], fields[i + 1]);
        return response;
    }

    private byte[] body() {
        return json.getBytes(StandardCharsets.UTF_8);
    }

    /** Names and values in turn. An error says nothing of Raft. */
    private String[] fields(Replica from) {
        String[] all = {
            "Content-Type",
            "application/json",
            Replica.CLUSTER_ID,
            from.clusterId(),
            Replica.INDEX,
            Long.toUnsignedString(index),
            "X-Raft-Index",
            Long.toString(from.node().committedIndex()),
            "X-Raft-Term",
            Long.toString(from.node().term())
        };
        return status < 400 ? all : Arrays.copyOf(all, all.length - 4);
    }
}
