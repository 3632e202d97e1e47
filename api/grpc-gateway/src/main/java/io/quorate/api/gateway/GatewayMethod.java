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

/** A gRPC method together with the JSON codecs of its request and response. Immutable. */
final class GatewayMethod<ReqT, RespT> {
    private static final byte[] EMPTY = {};

    private final ServerMethodDefinition<ReqT, RespT> method;
    private final Parser<? extends ReqT> parser;
    private final GatewayJson requestCodec;
    private final GatewayJson responseCodec;
    private final int maxRequestBytes;

    /**
     * Binds a method to its codecs.
     *
     * @param method the method as the service defines it, possibly with a custom response
     *     marshaller that avoids message objects
     * @param generatedDescriptor the same method as generated from the {@code .proto} file
     * @param maxRequestBytes the maximum size of a serialized request
     */
    GatewayMethod(
            ServerMethodDefinition<ReqT, RespT> method,
            MethodDescriptor<?, ?> generatedDescriptor,
            int maxRequestBytes) {
        this.method = method;
        this.parser = requestParser(method.getMethodDescriptor());
        this.requestCodec = json(generatedDescriptor.getRequestMarshaller());
        this.responseCodec = json(generatedDescriptor.getResponseMarshaller());
        this.maxRequestBytes = maxRequestBytes;
    }

    /**
     * Returns the request parser. The cast is safe because a generated marshaller's prototype has
     * the marshalled type.
     */
    @SuppressWarnings("unchecked")
    private static <ReqT> Parser<? extends ReqT> requestParser(MethodDescriptor<ReqT, ?> method) {
        return (Parser<? extends ReqT>) prototype(method.getRequestMarshaller()).getParserForType();
    }

    private static GatewayJson json(MethodDescriptor.Marshaller<?> marshaller) {
        return GatewayJson.of(prototype(marshaller).getDescriptorForType());
    }

    private static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
        return (Message) ((PrototypeMarshaller<?>) marshaller).getMessagePrototype();
    }

    ServerMethodDefinition<ReqT, RespT> definition() {
        return method;
    }

    MethodDescriptor.MethodType type() {
        return method.getMethodDescriptor().getType();
    }

    int maxRequestBytes() {
        return maxRequestBytes;
    }

    /** Returns the default request, which an empty body represents. */
    ReqT emptyRequest() {
        return parse(EMPTY);
    }

    /**
     * Parses the value at which {@link JsonValueScanner#next} stopped.
     *
     * @throws JsonException if it is not a valid request
     * @throws StatusException RESOURCE_EXHAUSTED if it exceeds the size limit
     */
    ReqT parseRequest(JsonValueScanner scanner) throws JsonException, StatusException {
        byte[] serialized = requestCodec.parse(scanner);
        if (serialized.length > maxRequestBytes) {
            throw messageTooLarge(serialized.length, maxRequestBytes);
        }
        return parse(serialized);
    }

    private ReqT parse(byte[] serialized) {
        try {
            return parser.parseFrom(serialized);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError("the JSON parser produced invalid protobuf", e);
        }
    }

    /** Returns the error for an oversized message, with grpc-go's description. */
    static StatusException messageTooLarge(long bytes, int maxBytes) {
        return Status.RESOURCE_EXHAUSTED
                .withDescription(
                        "grpc: received message larger than max (%d vs. %d)"
                                .formatted(bytes, maxBytes))
                .asException();
    }

    /** Encodes a response as JSON. */
    byte[] json(RespT response) {
        return json(response, EMPTY, EMPTY);
    }

    /** Encodes a response as JSON between a prefix and a suffix. */
    byte[] json(RespT response, byte[] prefix, byte[] suffix) {
        return responseCodec.write(serialize(response), prefix, suffix);
    }

    private byte[] serialize(RespT response) {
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
