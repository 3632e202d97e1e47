package io.quorate.api.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;

import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.BufferedBody;
import io.quorate.api.json.GatewayJson;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValueScanner;
import io.quorate.api.proto.memory.ParsedSize;

import java.util.function.LongPredicate;

/** A gRPC method together with the JSON codecs of its request and response. Immutable. */
final class GatewayMethod<ReqT, RespT> {
    private static final byte[] EMPTY = {};

    static final Status OVERLOADED =
            Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");

    /**
     * How much larger the JSON may be than the protobuf message, to allow for base64, field names
     * and whitespace.
     */
    private static final int JSON_OVERHEAD_FACTOR = 2;

    /** A request exists as JSON, as decoded base64, as protobuf, and as a message. */
    private static final int BODY_EXPANSION = 4;

    private final ServerMethodDefinition<ReqT, RespT> method;
    private final Parser<? extends ReqT> parser;
    private final GatewayJson requestCodec;
    private final GatewayJson responseCodec;
    private final Descriptor requestType;
    private final int maxRequestBytes;
    private final MemoryPool requests;

    /**
     * Binds a method to its codecs.
     *
     * @param method the method as the service defines it, possibly with a custom response
     *     marshaller that avoids message objects
     * @param generatedDescriptor the same method as generated from the {@code .proto} file
     * @param maxRequestBytes the maximum size of a serialized request
     * @param requests the pool for requests and for the buffers of streamed responses
     */
    GatewayMethod(
            ServerMethodDefinition<ReqT, RespT> method,
            MethodDescriptor<?, ?> generatedDescriptor,
            int maxRequestBytes,
            MemoryPool requests) {
        this.method = method;
        this.requests = requests;
        this.requestType =
                prototype(generatedDescriptor.getRequestMarshaller()).getDescriptorForType();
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

    /** Returns the limit for the JSON of one request. */
    BufferedBody.Limit jsonLimit() {
        return new BufferedBody.Limit(
                Math.clamp(JSON_OVERHEAD_FACTOR * (long) maxRequestBytes, 0, Integer.MAX_VALUE / 2),
                BODY_EXPANSION);
    }

    MemoryPool requests() {
        return requests;
    }

    /** Returns the default request, which an empty body represents. */
    ReqT emptyRequest() {
        return parse(EMPTY);
    }

    /**
     * Parses the value at which {@link JsonValueScanner#next} stopped.
     *
     * @param reserve reserves the given size of the parsed request, or returns false on overload
     * @throws JsonException if it is not a valid request
     * @throws StatusException RESOURCE_EXHAUSTED if it exceeds the size limit, or on overload
     */
    ReqT parseRequest(JsonValueScanner scanner, LongPredicate reserve)
            throws JsonException, StatusException {
        byte[] serialized = requestCodec.parse(scanner);
        if (serialized.length > maxRequestBytes) {
            throw messageTooLarge(serialized.length, maxRequestBytes);
        }
        long parsedBytes = ParsedSize.estimate(requestType, serialized);
        if (parsedBytes > Math.max(requests.capacityBytes(), 2L * maxRequestBytes)) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription(
                            "the request has too many fields for this member's memory; split it")
                    .asException();
        }
        if (!reserve.test(parsedBytes)) throw OVERLOADED.asException();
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

    /** Starts to serialize a response. The caller must close the result. */
    SerializedResponse serialize(RespT response) {
        return new SerializedResponse(
                method.getMethodDescriptor().streamResponse(response), responseCodec);
    }
}
