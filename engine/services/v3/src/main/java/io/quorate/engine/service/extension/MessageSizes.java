package io.quorate.engine.service.extension;

import com.google.protobuf.Message;

import io.quorate.api.proto.memory.ParsedSize;

/**
 * Makes {@link ParsedSize} available to the {@link ServiceHost}. The host is in a child module
 * layer, which a qualified export does not reach.
 */
public final class MessageSizes {
    private MessageSizes() {}

    /** Estimates the bytes of heap that a message of the prototype's type occupies once parsed. */
    public static long parsed(Message prototype, byte[] serialized) {
        return ParsedSize.estimate(prototype.getDescriptorForType(), serialized);
    }
}
