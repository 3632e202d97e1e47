package io.quorate.proxy.upstream;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;

import io.grpc.Status;

import java.util.function.UnaryOperator;

/**
 * Rewrites the serialized messages of a method.
 *
 * @param request rewrites a client's request for the member
 * @param response rewrites a member's response for the client, with at most one copy
 */
public record MessageTranslation(UnaryOperator<byte[]> request, UnaryOperator<byte[]> response) {
    public static final MessageTranslation NONE =
            new MessageTranslation(UnaryOperator.identity(), UnaryOperator.identity());

    /** Returns how many times its size a response occupies while it is translated. */
    public int responseCopies() {
        return this == NONE ? 1 : 2;
    }

    /**
     * Parses a message.
     *
     * @throws io.grpc.StatusRuntimeException with {@code INTERNAL} if it is malformed, as gRPC
     *     servers do
     */
    public static <M> M parse(Parser<M> parser, byte[] bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw Status.INTERNAL
                    .withDescription("cannot parse message: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /** Returns a call that translates the request and the response. */
    public UnaryCall decorate(UnaryCall call) {
        return this == NONE
                ? call
                : (message, caller) -> response.apply(call.invoke(request.apply(message), caller));
    }
}
