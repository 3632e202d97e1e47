package io.quorate.proxy.namespace;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.client.rpc.KeyPrefix;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.MessageTranslation;

/** Confines the proxy's clients to a {@link KeyPrefix}, by translating serialized messages. */
public final class Namespace {
    private final KeyPrefix prefix;

    /**
     * Creates a namespace.
     *
     * @param prefix the key prefix; if empty, clients see all keys
     */
    public Namespace(ByteString prefix) {
        this.prefix = new KeyPrefix(prefix);
    }

    /** Returns whether some keys are outside the namespace. */
    public boolean hidesKeys() {
        return prefix.appliesTo(KVGrpc.getRangeMethod());
    }

    /** Returns the translation for the messages of a method. */
    public MessageTranslation translationFor(MethodDescriptor<?, ?> method) {
        if (!prefix.appliesTo(method)) return MessageTranslation.NONE;
        Message request = KeyPrefix.prototypeOf(method.getRequestMarshaller());
        Descriptor response =
                KeyPrefix.prototypeOf(method.getResponseMarshaller()).getDescriptorForType();
        return new MessageTranslation(
                bytes ->
                        prefix.addTo(MessageTranslation.parse(request.getParserForType(), bytes))
                                .toByteArray(),
                bytes -> prefix.stripFrom(response, bytes));
    }

    /** Translates a watch request. */
    public WatchCreateRequest translateWatchRequest(WatchCreateRequest request) {
        return prefix.addToWatch(request);
    }

    /** Translates a serialized watch response, and may overwrite it. */
    public byte[] translateWatchResponse(byte[] message) {
        return prefix.stripFrom(WatchResponse.getDescriptor(), message);
    }
}
