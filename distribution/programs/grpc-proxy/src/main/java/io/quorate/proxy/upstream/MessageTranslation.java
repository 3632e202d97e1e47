package io.quorate.proxy.upstream;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import io.grpc.Status;

import java.util.function.UnaryOperator;

/**
 * What becomes of the messages of a method on their way, as bytes on the wire.
 *
 * @param request from a client to a member
 * @param response from a member to a client
 */
public record MessageTranslation(UnaryOperator<byte[]> request, UnaryOperator<byte[]> response) {
    public static final MessageTranslation NONE =
            new MessageTranslation(UnaryOperator.identity(), UnaryOperator.identity());

    public static <Q extends MessageLite, S extends MessageLite> MessageTranslation of(
            Parser<Q> requestParser,
            UnaryOperator<Q> request,
            Parser<S> responseParser,
            UnaryOperator<S> response) {
        return new MessageTranslation(
                onBytes(requestParser, request), onBytes(responseParser, response));
    }

    private static <M extends MessageLite> UnaryOperator<byte[]> onBytes(
            Parser<M> parser, UnaryOperator<M> mapper) {
        return bytes -> mapper.apply(parse(parser, bytes)).toByteArray();
    }

    /**
     * Reads a message.
     *
     * @throws io.grpc.StatusRuntimeException as gRPC servers refuse one that is malformed
     */
    public static <M> M parse(Parser<M> parser, byte[] bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw Status.INTERNAL
                    .withDescription("the message cannot be read: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /** The same call with translated messages. */
    public UnaryCall decorate(UnaryCall call) {
        return this == NONE
                ? call
                : (message, caller) -> response.apply(call.invoke(request.apply(message), caller));
    }
}
