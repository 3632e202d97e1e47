package io.quorate.api.gateway;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import io.grpc.Drainable;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.json.GatewayJson;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValueScanner;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** A method of a service, and how its messages are read and written as JSON. Immutable. */
final class GatewayMethod<Q, A> {
    private static final byte[] EMPTY = {};

    private final ServerMethodDefinition<Q, A> method;
    private final Parser<? extends Q> parser;
    private final GatewayJson requestCodec;
    private final GatewayJson responseCodec;
    private final int maxRequestBytes;

    /**
     * @param method as the service defines it; it may write its answers without message objects
     * @param generated the same method as the protocol files define it
     * @param maxRequestBytes the largest request, in its wire form
     */
    GatewayMethod(
            ServerMethodDefinition<Q, A> method,
            MethodDescriptor<?, ?> generated,
            int maxRequestBytes) {
        this.method = method;
        this.parser = parser(method.getMethodDescriptor());
        this.requestCodec = json(generated.getRequestMarshaller());
        this.responseCodec = json(generated.getResponseMarshaller());
        this.maxRequestBytes = maxRequestBytes;
    }

    /** The generated marshaller of a message knows its parser, which is that of the same type. */
    @SuppressWarnings("unchecked")
    private static <Q> Parser<? extends Q> parser(MethodDescriptor<Q, ?> method) {
        return (Parser<? extends Q>) prototype(method.getRequestMarshaller()).getParserForType();
    }

    private static GatewayJson json(MethodDescriptor.Marshaller<?> marshaller) {
        return GatewayJson.of(prototype(marshaller).getDescriptorForType());
    }

    private static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
        return (Message) ((PrototypeMarshaller<?>) marshaller).getMessagePrototype();
    }

    ServerMethodDefinition<Q, A> method() {
        return method;
    }

    MethodDescriptor.MethodType type() {
        return method.getMethodDescriptor().getType();
    }

    int maxRequestBytes() {
        return maxRequestBytes;
    }

    /** A request without anything in it, which an empty body stands for (GW-06). */
    Q emptyRequest() {
        return parse(EMPTY);
    }

    /**
     * Reads the value that {@link JsonValueScanner#next} has found.
     *
     * @throws JsonException for one that is no such request
     * @throws StatusException RESOURCE_EXHAUSTED for one that is too large
     */
    Q parseRequest(JsonValueScanner value) throws JsonException, StatusException {
        byte[] serialized = requestCodec.parse(value);
        if (serialized.length > maxRequestBytes) {
            throw tooLarge(serialized.length, maxRequestBytes);
        }
        return parse(serialized);
    }

    private Q parse(byte[] serialized) {
        try {
            return parser.parseFrom(serialized);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError("written as protobuf reads it", e);
        }
    }

    /** In grpc-go's words (GS-04). */
    static StatusException tooLarge(long bytes, int max) {
        return Status.RESOURCE_EXHAUSTED
                .withDescription(
                        "grpc: received message larger than max (%d vs. %d)".formatted(bytes, max))
                .asException();
    }

    /** The answer as JSON. */
    byte[] json(A response) {
        return json(response, EMPTY, EMPTY);
    }

    /** As above, with something before it and behind it. */
    byte[] json(A response, byte[] prefix, byte[] suffix) {
        return responseCodec.write(serialize(response), prefix, suffix);
    }

    private byte[] serialize(A response) {
        if (response instanceof MessageLite message) {
            return message.toByteArray();
        }
        try (InputStream serialized = method.getMethodDescriptor().streamResponse(response)) {
            if (serialized instanceof Drainable drainable) {
                var bytes = new ByteArrayOutputStream(serialized.available());
                drainable.drainTo(bytes);
                return bytes.toByteArray();
            }
            return serialized.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
